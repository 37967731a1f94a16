package coterie.features.scan;

import coterie.cluster.api.Coverage;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.ListRequest;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.replication.quorum.QuorumRules;
import coterie.replication.quorum.ReplicaSet;
import coterie.ring.NodeId;
import coterie.ring.PreferenceList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Queries all replicas, because an ordinary key that was written with a lower N is only on the
 * first.
 *
 * @param replicas the primaries for the largest of the request's, the bucket's and any earlier N
 * @param required the quorum without which the listing fails
 * @param requiresVerified whether only verified replicas count towards that quorum
 * @param expected computes the quorums without which the listing is partial, which is needed only
 *     after a failure
 * @param requiresExpected whether the listing fails instead of being partial
 */
record AllReplicasPlan(
        List<NodeId> replicas,
        ReplicaSet required,
        boolean requiresVerified,
        Supplier<List<ReplicaSet>> expected,
        boolean requiresExpected)
        implements ListingPlan {

    static AllReplicasPlan of(
            ListRequest request,
            QuorumRules rules,
            QuorumSpec required,
            PreferenceList list,
            boolean mustBeComplete) {
        BucketProperties bucket = rules.bucket();
        int n = Math.min(Objects.requireNonNullElse(request.n(), bucket.n()), list.size());
        int largestN = bucket.earlierN().with(bucket.n()).with(n).values().getLast();
        return new AllReplicasPlan(
                list.all().subList(0, Math.min(largestN, list.size())),
                ReplicaSet.of(list, required),
                request.r() != null || request.needsOverlap(),
                () -> expectedSets(request, rules, required.kind(), list, n),
                mustBeComplete);
    }

    private static List<ReplicaSet> expectedSets(
            ListRequest request,
            QuorumRules rules,
            Quorum.Kind requiredKind,
            PreferenceList list,
            int n) {
        BucketProperties bucket = rules.bucket();
        ReplicaCount r = Objects.requireNonNullElse(request.r(), bucket.r());
        // A strict read also needs a majority of each earlier n, but only to be monotonic.
        Quorum.Kind kind = bucket.kind() == Quorum.Kind.SLOPPY ? Quorum.Kind.SLOPPY : requiredKind;
        QuorumSpec read = new QuorumSpec(n, r.cappedAt(n), kind);
        QuorumSpec joint =
                request.purpose() == ListRequest.Purpose.DELETE
                        ? rules.forReplacingRead(read, request.r() != null)
                        : rules.forOverlappingRead(
                                read,
                                request.r() != null
                                        && request.purpose() != ListRequest.Purpose.EXPORT);
        return joint.extras().stream().map(extra -> ReplicaSet.of(list, extra)).distinct().toList();
    }

    @Override
    public int streamCount() {
        return replicas.size();
    }

    @Override
    public boolean disputesByOmission() {
        return true;
    }

    @Override
    public boolean canSucceedWith(Map<NodeId, Boolean> responses) {
        return hasQuorum(required, responses, requiresVerified)
                && (!requiresExpected || uncoveredSet(responses) == null);
    }

    @Override
    public @Nullable ReplicaSet uncoveredSet(Map<NodeId, Boolean> responses) {
        Map<NodeId, ReplicaState> states = new TreeMap<>();
        responses.forEach((node, isVerified) ->
                states.put(node, isVerified ? ReplicaState.OK : ReplicaState.UNVERIFIED));
        return expected.get().stream()
                .filter(set -> !set.isCoveredBy(states::get))
                .findFirst()
                .orElse(null);
    }

    @Override
    public Coverage coverageOf(Map<NodeId, Boolean> responses) {
        return new Coverage(
                replicas.stream().filter(node -> !responses.containsKey(node)).toList(),
                uncoveredSet(responses) != null);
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
