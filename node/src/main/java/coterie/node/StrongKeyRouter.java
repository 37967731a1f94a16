package coterie.node;

import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.api.SnapshotOutcome;
import coterie.cluster.api.StrongKeys;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.membership.ClusterView;
import coterie.cluster.status.StrongStatus;
import coterie.features.strong.StrongShard;
import coterie.features.strong.transaction.Transactions;
import coterie.ring.Key;
import java.util.List;
import java.util.function.Consumer;

/** Passes each request for strong keys to the responsible shard. */
record StrongKeyRouter(ClusterView cluster, Shards shards, LocalDiskId diskId)
        implements StrongKeys {

    @Override
    public void execute(StrongRequest request, Consumer<StrongOutcome> listener) {
        post(
                shards.of(request.key()),
                strongShard -> strongShard.executeClientRequest(request, listener));
    }

    @Override
    public void transact(TransactionRequest request, Consumer<TransactionOutcome> listener) {
        post(
                shards.of(Transactions.recordKeyOf(request.id())),
                strongShard -> strongShard.transact(request, listener));
    }

    @Override
    public void snapshot(
            List<Key> requestedKeys, long timeoutNanos, Consumer<SnapshotOutcome> listener) {
        post(
                shards.of(requestedKeys.getFirst()),
                strongShard -> strongShard.readSnapshot(requestedKeys, timeoutNanos, listener));
    }

    @Override
    public void listStrong(ListRequest request, Consumer<ListOutcome> listener) {
        post(shards.of(request), strongShard -> strongShard.list(request, listener));
    }

    @Override
    public void rangeStrong(RangeRequest request, Consumer<RangeOutcome> listener) {
        post(shards.of(request), strongShard -> strongShard.readRange(request, listener));
    }

    @Override
    public StrongStatus strongStatus() {
        return shards.stream()
                .map(shard -> shard.strongShard().status())
                .reduce(StrongStatus.NONE, StrongStatus::plus);
    }

    /**
     * The cluster's first strong request triggers the registration of the members' disk ids, and is
     * retried until they are registered.
     */
    void post(Shard shard, Consumer<StrongShard> request) {
        Runnable task = () -> request.accept(shard.strongShard());
        if (cluster.metadata().strong().isInUse()) {
            shard.post(task);
            return;
        }
        shards.first()
                .post(() -> {
                    diskId.requestStrongKeys();
                    shard.post(task);
                });
    }
}
