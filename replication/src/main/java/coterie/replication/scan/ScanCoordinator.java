package coterie.replication.scan;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.QuorumSpec;
import coterie.replication.api.RangeOutcome;
import coterie.replication.api.RangeRequest;
import coterie.replication.api.ReplicaCount;
import coterie.replication.quorum.Coordinator;
import coterie.replication.quorum.QuorumRules;
import coterie.replication.quorum.replica.Replica;
import coterie.replication.shard.ShardContext;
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
        Quorum.Kind kind = listingKind(request.kind(), bucket);
        QuorumRules rules = QuorumRules.of(shard, bucket, kind, request.n());
        QuorumSpec quorum = QuorumSpec.ofListing(bucket, rules.minR(request), kind);
        if (shard.requestLimiter().admitOrReject(listener)) {
            // While n changes, one replica may lack all the keys.
            boolean isCheap =
                    readsOneReplica(request.n(), request.r(), bucket)
                            && bucket.earlierN().isEmpty();
            new ListOperation<>(
                            shard,
                            request,
                            new OrdinaryKeyListingSource(shard, quorum, isCheap),
                            list ->
                                    isCheap
                                            ? ListingPlan.AnyQuorum.of(quorum, list)
                                            : AllReplicasPlan.of(request, rules, quorum, list),
                            shard.requestLimiter()
                                    .releaseOnCompletion(
                                            new ClusterCoverage(shard, request.n())
                                                    .ofListing(listener)))
                    .start();
        }
    }

    public void range(RangeRequest request, Consumer<RangeOutcome> listener) {
        BucketProperties bucket = shard.rings().bucketProperties(request.bucket());
        Quorum.Kind kind = listingKind(request.kind(), bucket);
        QuorumSpec quorum =
                QuorumSpec.ofListing(bucket, request.r() == null ? bucket.r() : request.r(), kind);
        quorum =
                QuorumRules.of(shard, bucket, kind, null)
                        .forRead(quorum, kind != Quorum.Kind.SLOPPY);
        OrdinaryKeyRangeSource source =
                new OrdinaryKeyRangeSource(
                        shard, replica, bucket, quorum, kind, otherN(request, bucket));
        if ((!source.needsLease() || Coordinator.checkLease(shard, quorum, listener))
                && shard.requestLimiter().admitOrReject(listener)) {
            new RangeOperation(
                            shard,
                            request,
                            source,
                            shard.requestLimiter()
                                    .releaseOnCompletion(
                                            new ClusterCoverage(shard, request.n())
                                                    .ofRange(listener)))
                    .start();
        }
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

    /** A listing counts only primaries, so with one region the requested kind has no effect. */
    private Quorum.Kind listingKind(Quorum.@Nullable Kind requested, BucketProperties bucket) {
        return requested != null && shard.rings().topology().hasSeveralRegions()
                ? requested
                : bucket.kind();
    }
}
