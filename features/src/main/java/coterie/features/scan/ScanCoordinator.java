package coterie.features.scan;

import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.shard.ShardContext;
import coterie.replication.quorum.Coordinator;
import coterie.replication.quorum.QuorumRules;
import coterie.replication.replica.Replica;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes clients' listings and range reads of ordinary keys on one shard.
 *
 * @param replica the local replica
 */
public record ScanCoordinator(ShardContext shard, Replica replica) {

    public void list(ListRequest request, Consumer<ListOutcome> listener) {
        BucketProperties bucket = shard.rings().bucketProperties(request.bucket());
        Quorum.Kind kind = Objects.requireNonNullElse(request.kind(), bucket.kind());
        QuorumRules rules = QuorumRules.of(shard, bucket, kind, request.n());
        QuorumSpec quorum = QuorumSpec.ofListing(bucket, rules.minR(request), kind);
        boolean mustBeComplete = rules.promisesOverlap(request.n(), request.r(), kind);
        if (mustBeComplete && shard.shouldAwaitLease(kind)) {
            shard.awaitLease(
                    kind,
                    request.timeoutNanos(),
                    listener,
                    nanos -> list(request.withTimeout(nanos), listener));
            return;
        }
        if ((mustBeComplete && !Coordinator.checkLease(shard, quorum, listener))
                || !shard.requestLimiter().admitOrReject(listener)) {
            return;
        }
        // While n or w changes, one replica may lack any key.
        boolean isCheap =
                request.purpose() != ListRequest.Purpose.EXPORT
                        && readsOneReplica(request.n(), request.r(), bucket)
                        && (mustBeComplete
                                ? !bucket.quorumChange().isInProgress()
                                : bucket.earlierN().isEmpty());
        // An export also wants the writes that requests have made local.
        boolean namesRegions =
                request.purpose() == ListRequest.Purpose.EXPORT
                        || request.purpose() == ListRequest.Purpose.OVERLAP
                        || !overlapsAllRegions(mustBeComplete, kind, bucket);
        ClusterCoverage coverage =
                new ClusterCoverage(shard, request.n(), mustBeComplete ? kind : null, namesRegions);
        new ListOperation(
                        shard,
                        request,
                        new OrdinaryKeyListingSource(
                                shard, replica, quorum, isCheap, mustBeComplete, request),
                        list ->
                                isCheap
                                        ? ListingPlan.AnyQuorum.of(quorum, list)
                                        : AllReplicasPlan.of(
                                                request, rules, quorum, list, mustBeComplete),
                        shard.requestLimiter().releaseOnCompletion(coverage.ofListing(listener)))
                .start();
    }

    public void range(RangeRequest request, Consumer<RangeOutcome> listener) {
        BucketProperties bucket = shard.rings().bucketProperties(request.bucket());
        Quorum.Kind kind = Objects.requireNonNullElse(request.kind(), bucket.kind());
        QuorumRules rules = QuorumRules.of(shard, bucket, kind, null);
        QuorumSpec quorum =
                rules.forRead(
                        QuorumSpec.ofListing(
                                bucket, request.r() == null ? bucket.r() : request.r(), kind),
                        kind != Quorum.Kind.SLOPPY);
        boolean mustBeComplete = rules.promisesOverlap(request.n(), request.r(), kind);
        OrdinaryKeyRangeSource source =
                new OrdinaryKeyRangeSource(
                        shard,
                        replica,
                        bucket,
                        quorum,
                        kind,
                        otherN(request, bucket),
                        mustBeComplete);
        if (shard.shouldAwaitLease(kind)) {
            shard.awaitLease(
                    kind,
                    request.timeoutNanos(),
                    listener,
                    nanos -> range(request.withTimeout(nanos), listener));
        } else if ((!source.needsLease() || Coordinator.checkLease(shard, quorum, listener))
                && shard.requestLimiter().admitOrReject(listener)) {
            ClusterCoverage coverage =
                    new ClusterCoverage(
                            shard,
                            request.n(),
                            mustBeComplete ? kind : null,
                            !overlapsAllRegions(mustBeComplete, kind, bucket));
            new RangeOperation(
                            shard,
                            request,
                            source,
                            shard.requestLimiter().releaseOnCompletion(coverage.ofRange(listener)))
                    .start();
        }
    }

    /** A region that is cut off cannot acknowledge a strict write that a strict scan would miss. */
    private static boolean overlapsAllRegions(
            boolean mustBeComplete, Quorum.Kind kind, BucketProperties bucket) {
        return mustBeComplete && !kind.usesLocalList() && !bucket.kind().usesLocalList();
    }

    /** Whether the client has asked for the cheapest listing or range read, which can miss keys. */
    private static boolean readsOneReplica(
            @Nullable Integer n, @Nullable ReplicaCount r, BucketProperties bucket) {
        return r != null && r.isOne() && (n == null || n == bucket.n());
    }

    /** See {@link RangeSource#otherN}. The first primary receives the writes of every N. */
    private static int otherN(RangeRequest request, BucketProperties bucket) {
        Integer n = request.n();
        if (readsOneReplica(n, request.r(), bucket)) {
            return 0;
        }
        return n == null || n == bucket.n() ? 1 : n;
    }
}
