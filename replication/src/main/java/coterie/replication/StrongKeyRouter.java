package coterie.replication;

import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.api.RangeOutcome;
import coterie.replication.api.RangeRequest;
import coterie.replication.api.SnapshotOutcome;
import coterie.replication.api.StrongKeys;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.StrongStatus;
import coterie.replication.api.TransactionOutcome;
import coterie.replication.api.TransactionRequest;
import coterie.replication.membership.ClusterView;
import coterie.replication.strong.StrongShard;
import coterie.replication.strong.transaction.Transactions;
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
