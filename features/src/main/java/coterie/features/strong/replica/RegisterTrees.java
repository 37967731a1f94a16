package coterie.features.strong.replica;

import coterie.cluster.environment.JobQueue;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.shard.ShardContext;
import coterie.cluster.shard.TreeRebuilder;
import coterie.features.strong.register.RegisterReply;
import coterie.features.strong.register.RegisterRequest;
import coterie.ring.PartitionId;
import coterie.storage.merkle.SegmentQuery;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeShape;
import coterie.storage.scan.ShardTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/** Keeps the Merkle trees of a shard's registers usable, and serves their digests to peers. */
public final class RegisterTrees {

    /** The searches of all partitions share this limit. */
    public static final int MAX_QUERIES_IN_FLIGHT = 32;

    private final ShardContext shard;
    private final TreeRebuilder rebuilder;
    private final Consumer<PartitionId> onRebuilt;
    private final Set<PartitionId> beingRebuilt = new TreeSet<>();
    private final JobQueue<Consumer<Runnable>, Boolean> queries;

    public RegisterTrees(ShardContext shard, Consumer<PartitionId> onRebuilt) {
        this.shard = shard;
        this.rebuilder = new TreeRebuilder(shard, ShardTable.REGISTERS);
        this.onRebuilt = onRebuilt;
        this.queries =
                new JobQueue<>(
                        shard.environment(),
                        MAX_QUERIES_IN_FLIGHT,
                        (query, onDone) -> query.accept(() -> onDone.accept(true)),
                        (_, _) -> {});
    }

    public TreeShape shape() {
        return rebuilder.shape();
    }

    /** Starts a query once it is its turn. The query must run its argument when it ends. */
    public void enqueue(Consumer<Runnable> query) {
        queries.add(query);
    }

    /** Rebuilds trees that were not saved, as by an older release, or that need more leaves. */
    public void rebuildIfNeeded(PartitionId partition) {
        TreeQuery query = TreeQuery.root(partition, RegisterDigests.SETTLED);
        enqueue(onDone ->
                shard.engine()
                        .readTreeNode(
                                ShardTable.REGISTERS,
                                query,
                                root -> {
                                    if (root != null && (!root.trusted() || root.needsSplit())) {
                                        rebuild(partition);
                                    }
                                    onDone.run();
                                }));
    }

    private void rebuild(PartitionId partition) {
        if (beingRebuilt.add(partition)) {
            rebuilder.rebuildPartition(
                    partition,
                    () -> {
                        beingRebuilt.remove(partition);
                        onRebuilt.accept(partition);
                    });
        }
    }

    public void serve(
            RegisterRequest.TreeNode request,
            boolean isSenderCatchingUp,
            Consumer<PeerReply> listener) {
        if (isSenderCatchingUp) {
            // It would compare a whole leaf for each key that it is about to receive.
            listener.accept(
                    new RegisterReply.Digests(request.id(), request.epoch(), false, List.of()));
            return;
        }
        if (!shape().isValidAtSomeDepth(request.level(), request.index())) {
            listener.accept(shard.rejection(request, Reason.MISDIRECTED));
            return;
        }
        shard.engine()
                .readTreeNode(
                        ShardTable.REGISTERS,
                        new TreeQuery(
                                request.partition(),
                                RegisterDigests.SETTLED,
                                request.level(),
                                request.index()),
                        view -> {
                            if (view != null && !view.trusted()) {
                                rebuild(request.partition());
                            }
                            listener.accept(
                                    view == null
                                            ? shard.rejection(request, Reason.OVERLOADED)
                                            : new RegisterReply.Digests(
                                                    request.id(),
                                                    request.epoch(),
                                                    view.trusted(),
                                                    new ArrayList<>(view.children())));
                        });
    }

    public void serve(RegisterRequest.Segments request, Consumer<PeerReply> listener) {
        shard.engine()
                .readSegments(
                        ShardTable.REGISTERS,
                        new SegmentQuery.Between(RegisterDigests.SETTLED, request.boundaries()),
                        result ->
                                listener.accept(
                                        result == null
                                                ? shard.rejection(request, Reason.OVERLOADED)
                                                : new RegisterReply.Digests(
                                                        request.id(),
                                                        request.epoch(),
                                                        true,
                                                        result.digests())));
    }
}
