package coterie.replication;

import coterie.replication.api.Failure;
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
record StrongKeyRouter(ClusterView cluster, Shards shards, CollectionGate gate, LocalDiskId disk)
        implements StrongKeys {

    @Override
    public void strong(StrongRequest request, Consumer<StrongOutcome> listener) {
        if (gate.admits(request.key().bucket(), listener)) {
            post(shards.of(request.key()), keys -> keys.request(request, listener), listener);
        }
    }

    @Override
    public void transact(TransactionRequest request, Consumer<TransactionOutcome> listener) {
        if (request.parts().stream().allMatch(part -> gate.admits(part.key().bucket(), listener))) {
            post(
                    shards.of(Transactions.recordOf(request.id())),
                    keys -> keys.transact(request, listener),
                    listener);
        }
    }

    @Override
    public void snapshot(List<Key> named, long timeoutNanos, Consumer<SnapshotOutcome> listener) {
        if (named.stream().allMatch(key -> gate.admits(key.bucket(), listener))) {
            post(
                    shards.of(named.getFirst()),
                    keys -> keys.snapshot(named, timeoutNanos, listener),
                    listener);
        }
    }

    @Override
    public void listStrong(ListRequest request, Consumer<ListOutcome> listener) {
        if (gate.admits(request.bucket(), listener)) {
            post(shards.of(request), keys -> keys.list(request, listener), listener);
        }
    }

    @Override
    public void rangeStrong(RangeRequest request, Consumer<RangeOutcome> listener) {
        if (gate.admitsCollections(listener)) {
            post(shards.of(request), keys -> keys.range(request, listener), listener);
        }
    }

    @Override
    public StrongStatus strongStatus() {
        return shards.stream()
                .map(shard -> shard.strong().status())
                .reduce(StrongStatus.NONE, StrongStatus::plus);
    }

    /** A cluster's first request has the disks registered, and tries again meanwhile. */
    void post(Shard shard, Consumer<StrongShard> request, Consumer<? super Failure> rejected) {
        Runnable task = () -> request.accept(shard.strong());
        if (cluster.agreed().strong().areInUse()) {
            shard.post(task);
            return;
        }
        shards.first()
                .post(() -> {
                    if (disk.wantStrongKeys()) {
                        shard.post(task);
                    } else {
                        rejected.accept(
                                new Failure.NotReady(
                                        "strong keys are available once every member"
                                                + " runs a version that supports them"));
                    }
                });
    }
}
