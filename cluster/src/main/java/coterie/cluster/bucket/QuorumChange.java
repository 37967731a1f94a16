package coterie.cluster.bucket;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * A change of a bucket's n or w that has not ended: some writes may be only on the replicas that
 * the earlier settings required.
 *
 * @param earlierW the lowest w under each earlier n. It includes the current n only if w was raised
 * @param checkId identifies the proof that may end the change, or 0 before one has begun. A further
 *     change cancels the proof
 * @param removesBucket whether the bucket has an entry in the metadata only until the change ends
 */
public record QuorumChange(
        SortedMap<Integer, ReplicaCount> earlierW, long checkId, boolean removesBucket) {

    public static final QuorumChange NONE = new QuorumChange(new TreeMap<>(), 0, false);

    public QuorumChange {
        earlierW = Collections.unmodifiableSortedMap(new TreeMap<>(earlierW));
        checkId = earlierW.isEmpty() ? 0 : checkId;
        removesBucket &= !earlierW.isEmpty();
    }

    /** The change that is in progress once a bucket with the first properties gets the second. */
    public static QuorumChange between(BucketProperties before, BucketProperties after) {
        SortedMap<Integer, ReplicaCount> earlierW = new TreeMap<>(before.quorumChange().earlierW);
        earlierW.merge(before.n(), before.w(), (first, second) -> lower(first, second, before.n()));
        earlierW.computeIfPresent(after.n(), (n, w) -> isAtMost(after.w(), w, n) ? null : w);
        boolean isSame = before.n() == after.n() && before.w().equals(after.w());
        return new QuorumChange(earlierW, isSame ? before.quorumChange().checkId : 0, false);
    }

    /** The count that asks for fewer of n replicas. */
    public static ReplicaCount lower(ReplicaCount first, ReplicaCount second, int n) {
        if (isAtMost(first, second, n)) {
            return first;
        }
        // Only a majority and a number above 2 can each be the lower one for some cluster size.
        return isAtMost(second, first, n) ? second : new ReplicaCount.Exactly(2);
    }

    /** Compares for every size, because a cluster may have fewer members than n. */
    private static boolean isAtMost(ReplicaCount first, ReplicaCount second, int n) {
        return IntStream.rangeClosed(1, n)
                .allMatch(size -> first.overlap(size) >= second.overlap(size));
    }

    /** A change that covers the earlier settings of both, and needs a new proof. */
    public QuorumChange and(QuorumChange other) {
        SortedMap<Integer, ReplicaCount> both = new TreeMap<>(earlierW);
        other.earlierW.forEach(
                (n, w) -> both.merge(n, w, (first, second) -> lower(first, second, n)));
        return new QuorumChange(both, 0, removesBucket || other.removesBucket);
    }

    public boolean isInProgress() {
        return !earlierW.isEmpty();
    }

    public QuorumChange withCheck(long id) {
        return new QuorumChange(earlierW, id, removesBucket);
    }

    public QuorumChange removingBucket() {
        return new QuorumChange(earlierW, checkId, true);
    }
}
