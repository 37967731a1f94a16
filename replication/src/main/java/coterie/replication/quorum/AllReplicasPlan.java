package coterie.replication.quorum;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.Coverage;
import coterie.replication.api.ListRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.QuorumSpec;
import coterie.replication.api.ReplicaCount;
import coterie.ring.NodeId;
import coterie.ring.PreferenceList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Queries all replicas, because an ordinary key that was written with a lower N is only on the
 * first.
 *
 * @param replicas the primaries for the largest of the request's, the bucket's and any earlier N
 * @param required the quorum without which the listing fails
 * @param requiresVerified whether only verified replicas count towards that quorum
 * @param expected the quorum without which the listing is partial
 */
record AllReplicasPlan(
        List<NodeId> replicas, ReplicaSet required, boolean requiresVerified, ReplicaSet expected)
        implements ListingPlan {

    static AllReplicasPlan of(
            ListRequest request,
            BucketProperties bucket,
            QuorumSpec required,
            PreferenceList list) {
        int n = Math.min(Objects.requireNonNullElse(request.n(), bucket.n()), list.size());
        int largestN = bucket.earlierN().with(bucket.n()).with(n).values().getLast();
        ReplicaCount r = Objects.requireNonNullElse(request.r(), bucket.overlappingR(n));
        int overlap = request.r() == null ? n - bucket.w().resolve(n) + 1 : 1;
        Quorum expected = new Quorum(n, Math.clamp(r.resolve(n), overlap, n), required.kind());
        return new AllReplicasPlan(
                list.all().subList(0, Math.min(largestN, list.size())),
                ReplicaSet.of(list, required),
                request.r() != null,
                new ReplicaSet(expected, list.all().subList(0, n), List.of()));
    }

    @Override
    public int streamCount() {
        return replicas.size();
    }

    /** False for a replica of an earlier N only, which lacks all newer keys. */
    @Override
    public boolean disputesByOmission(NodeId node) {
        return required.primaries().contains(node) || expected.primaries().contains(node);
    }

    @Override
    public boolean canSucceedWith(Map<NodeId, Boolean> responses) {
        return hasQuorum(required, responses, requiresVerified);
    }

    @Override
    public Coverage coverageOf(Map<NodeId, Boolean> responses) {
        // A write that an unverified primary has lost is on another one, if it still exists.
        boolean isComplete =
                responses.keySet().containsAll(expected.primaries())
                        || hasQuorum(expected, responses, true);
        return new Coverage(
                replicas.stream().filter(node -> !responses.containsKey(node)).toList(),
                !isComplete);
    }

    private static boolean hasQuorum(
            ReplicaSet set, Map<NodeId, Boolean> responses, boolean onlyVerified) {
        long count =
                set.primaries().stream()
                        .filter(node ->
                                onlyVerified
                                        ? responses.getOrDefault(node, false)
                                        : responses.containsKey(node))
                        .count();
        return count >= set.quorum().required();
    }
}
