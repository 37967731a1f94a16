package coterie.node;

import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ImportOutcome;
import coterie.cluster.api.ImportRequest;
import coterie.cluster.api.KeyValueStore;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.membership.ClusterView;
import coterie.cluster.shard.ShardContext;
import coterie.features.imports.KeyImport;
import coterie.features.scan.ExportRead;
import coterie.replication.quorum.ResendRules;
import coterie.replication.repair.LossAcceptance;
import coterie.ring.Key;
import coterie.ring.NodeId;
import java.util.function.Consumer;

/** Passes each request for ordinary keys to the coordinator of the responsible shard. */
record OrdinaryKeyRouter(ClusterView cluster, Shards shards) implements KeyValueStore {

    @Override
    public void get(GetRequest request, Consumer<ReadOutcome> listener) {
        Shard shard = shards.of(request.key());
        shard.postKeyRequest(() -> shard.ordinaryShard().coordinator().get(request, listener));
    }

    @Override
    public void put(PutRequest request, Consumer<WriteOutcome> listener) {
        Shard shard = shards.of(request.key());
        shard.postKeyRequest(() -> shard.ordinaryShard().coordinator().put(request, listener));
    }

    @Override
    public void readReplica(
            Key key, NodeId member, long timeoutNanos, Consumer<ReadOutcome> listener) {
        Shard shard = shards.of(key);
        if (!cluster.topology().hasMember(member)) {
            shard.post(() -> listener.accept(new Failure.UnknownMember(member)));
        } else {
            shard.post(() ->
                    shard.ordinaryShard()
                            .coordinator()
                            .readReplica(key, member, timeoutNanos, listener));
        }
    }

    @Override
    public void list(ListRequest request, Consumer<ListOutcome> listener) {
        Shard shard = shards.of(request);
        shard.post(() -> shard.scans().list(request, listener));
    }

    @Override
    public void range(RangeRequest request, Consumer<RangeOutcome> listener) {
        Shard shard = shards.of(request);
        shard.post(() -> shard.scans().range(request, listener));
    }

    @Override
    public void importKey(ImportRequest request, Consumer<ImportOutcome> listener) {
        Shard shard = shards.of(request.key());
        ShardContext context = shard.context();
        shard.post(() ->
                new KeyImport(
                                this,
                                context.environment(),
                                context.settings().siblingLimits(),
                                found -> ResendRules.isUnsafe(context, request.options(), found),
                                request,
                                listener)
                        .start());
    }

    @Override
    public void exportKey(GetRequest request, Consumer<ReadOutcome> listener) {
        Shard shard = shards.of(request.key());
        shard.post(() -> new ExportRead(this, shard.context(), request, listener).start());
    }

    @Override
    public void dropLostRanges(String bucket, long timeoutNanos, Runnable onDone) {
        Shard shard = shards.first();
        shard.post(() ->
                LossAcceptance.start(shard.context(), bucket, timeoutNanos, _ -> onDone.run()));
    }
}
