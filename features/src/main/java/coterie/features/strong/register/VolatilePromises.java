package coterie.features.strong.register;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.PartitionState;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * The promises that a replica keeps only in memory, so that Paxos phase 1 needs no disk sync.
 *
 * <p>Such a promise never exceeds the partition's stored {@link PartitionState#promiseCeiling}. A
 * restarted replica rejects all ballots up to that bound, and so honours every promise that it has
 * lost. Rejecting more than was promised is always safe.
 */
public final class VolatilePromises {

    private final Map<PartitionId, Ballot> ceilingAtStart = new HashMap<>();
    private final SequencedMap<Key, Ballot> promised = new LinkedHashMap<>();
    private Ballot epochStart = Ballot.NONE;

    public static boolean canPromiseInMemory(Ballot ballot, PartitionState stored) {
        return stored.isComplete() && !ballot.isAbove(stored.promiseCeiling());
    }

    public boolean hasStartupCeiling(PartitionId partition) {
        return ceilingAtStart.containsKey(partition);
    }

    /**
     * Records the stored ceiling. Must be called before the partition's first promise or vote after
     * start-up.
     */
    public void recordStartupCeiling(PartitionId partition, Ballot ceiling) {
        ceilingAtStart.putIfAbsent(partition, ceiling);
    }

    /** A new epoch invalidates all earlier ballots, so their promises are no longer needed. */
    public void advanceToEpoch(long epoch) {
        if (epoch > epochStart.epoch()) {
            epochStart = Ballot.startOf(epoch);
            promised.clear();
        }
    }

    /**
     * Returns a rejection if the request would break a promise, or null if the acceptor should
     * handle it.
     */
    public AcceptorReply.@Nullable Refused rejectionOf(
            PartitionId partition, Key key, AcceptorRequest request) {
        Ballot bound =
                Ballot.max(
                        ceilingAtStart.getOrDefault(partition, Ballot.NONE),
                        promised.getOrDefault(key, epochStart));
        boolean isRejected =
                (request instanceof AcceptorRequest.Prepare(Ballot ballot)
                                && !ballot.isAbove(bound))
                        || (request instanceof AcceptorRequest.Accept accept
                                && bound.isAbove(accept.ballot()));
        return isRejected ? new AcceptorReply.Refused(bound) : null;
    }

    /** Promises a ballot that has passed {@link #rejectionOf}. */
    public void add(Key key, Ballot ballot) {
        promised.put(key, ballot);
    }

    /**
     * Drops the key's in-memory promise if the request, which the acceptor has durably handled, had
     * at least that ballot.
     */
    public void onStored(Key key, AcceptorRequest request) {
        Ballot ballot =
                switch (request) {
                    case AcceptorRequest.Prepare prepare -> prepare.ballot();
                    case AcceptorRequest.Accept accept -> accept.ballot();
                    default -> Ballot.NONE;
                };
        if (!promised.getOrDefault(key, ballot).isAbove(ballot)) {
            promised.remove(key);
        }
    }

    public int size() {
        return promised.size();
    }

    /**
     * Returns the oldest promise, and makes it the newest. It stays until {@link #onStored} drops
     * it.
     */
    public Map.Entry<Key, Ballot> requeueOldest() {
        Map.Entry<Key, Ballot> oldest = promised.pollFirstEntry();
        promised.put(oldest.getKey(), oldest.getValue());
        return oldest;
    }
}
