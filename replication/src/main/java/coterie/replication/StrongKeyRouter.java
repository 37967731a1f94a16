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
record StrongKeyRouter(
        ClusterView cluster,
        Shards shards,
        CollectionSupportCheck collectionSupport,
        LocalDiskId diskId)
        implements StrongKeys {

    @Override
    public void execute(StrongRequest request, Consumer<StrongOutcome> listener) {
        if (collectionSupport.checkBucket(request.key().bucket(), listener)) {
            post(
                    shards.of(request.key()),
                    strongShard -> strongShard.executeClientRequest(request, listener),
                    listener);
        }
    }

    @Override
    public void transact(TransactionRequest request, Consumer<TransactionOutcome> listener) {
        if (request.parts().stream()
                .allMatch(part -> collectionSupport.checkBucket(part.key().bucket(), listener))) {
            post(
                    shards.of(Transactions.recordKeyOf(request.id())),
                    strongShard -> strongShard.transact(request, listener),
                    listener);
        }
    }

    @Override
    public void snapshot(
            List<Key> requestedKeys, long timeoutNanos, Consumer<SnapshotOutcome> listener) {
        if (requestedKeys.stream()
                .allMatch(key -> collectionSupport.checkBucket(key.bucket(), listener))) {
            post(
                    shards.of(requestedKeys.getFirst()),
                    strongShard -> strongShard.readSnapshot(requestedKeys, timeoutNanos, listener),
                    listener);
        }
    }

    @Override
    public void listStrong(ListRequest request, Consumer<ListOutcome> listener) {
        if (collectionSupport.checkBucket(request.bucket(), listener)) {
            post(shards.of(request), strongShard -> strongShard.list(request, listener), listener);
        }
    }

    @Override
    public void rangeStrong(RangeRequest request, Consumer<RangeOutcome> listener) {
        if (collectionSupport.checkSupported(listener)) {
            post(
                    shards.of(request),
                    strongShard -> strongShard.readRange(request, listener),
                    listener);
        }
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
    void post(Shard shard, Consumer<StrongShard> request, Consumer<? super Failure> onRejected) {
        Runnable task = () -> request.accept(shard.strongShard());
        if (cluster.metadata().strong().isInUse()) {
            shard.post(task);
            return;
        }
        shards.first()
                .post(() -> {
                    if (diskId.requestStrongKeys()) {
                        shard.post(task);
                    } else {
                        onRejected.accept(
                                new Failure.NotReady(
                                        "strong keys are available once every member"
                                                + " runs a version that supports them"));
                    }
                });
    }
}
