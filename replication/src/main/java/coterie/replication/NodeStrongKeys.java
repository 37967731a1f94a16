package coterie.replication;

import coterie.replication.api.Failure;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.api.SnapshotOutcome;
import coterie.replication.api.StrongKeys;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.StrongStatus;
import coterie.replication.api.TransactionOutcome;
import coterie.replication.api.TransactionRequest;
import coterie.replication.strong.StrongShard;
import coterie.replication.transaction.Transactions;
import coterie.ring.Key;
import java.util.List;
import java.util.function.Consumer;

/** Brings each client's request to strong keys to the shard that coordinates it. */
record NodeStrongKeys(Node node, List<Shard> shards, NodeRoles roles) implements StrongKeys {

    @Override
    public void strong(StrongRequest request, Consumer<StrongOutcome> listener) {
        post(node.shardOf(request.key()), keys -> keys.request(request, listener), listener);
    }

    @Override
    public void transact(TransactionRequest request, Consumer<TransactionOutcome> listener) {
        post(
                node.shardOf(Transactions.recordOf(request.id())),
                keys -> keys.transact(request, listener),
                listener);
    }

    @Override
    public void snapshot(List<Key> named, long timeoutNanos, Consumer<SnapshotOutcome> listener) {
        post(
                node.shardOf(named.getFirst()),
                keys -> keys.snapshot(named, timeoutNanos, listener),
                listener);
    }

    @Override
    public void listStrong(ListRequest request, Consumer<ListOutcome> listener) {
        post(node.shardOf(request), keys -> keys.list(request, listener), listener);
    }

    /** A cluster's first request has the disks registered, and tries again meanwhile. */
    private void post(
            Shard shard, Consumer<StrongShard> request, Consumer<? super Failure> refused) {
        Runnable task = () -> request.accept(shard.strong());
        if (node.agreed().strong().areInUse()) {
            shard.post(task);
        } else {
            roles.wantStrongKeys(() -> shard.post(task), refused);
        }
    }

    @Override
    public StrongStatus strongStatus() {
        return shards.stream()
                .map(shard -> shard.strong().status())
                .reduce(StrongStatus.NONE, StrongStatus::plus);
    }
}
