package coterie.server;

import coterie.cluster.status.LagReport;
import coterie.cluster.status.ReadCheckReport;
import coterie.http.admin.RepairStatus;
import coterie.node.Node;
import coterie.replication.repair.AntiEntropyStatus;
import coterie.replication.repair.LossAcceptance;
import coterie.replication.repair.PeerRepairStatus;
import coterie.replication.repair.ScrubStatus;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.HintBacklog;
import coterie.storage.Mailbox;
import coterie.storage.ShardMap;
import coterie.storage.StorageEngine;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.row.PendingRepair;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/** Aggregates the hint and anti-entropy status of a node's shards. */
final class RepairView implements RepairStatus {

    /**
     * A shard's writer reads its trees, and may be waiting for the disk. Late trees are not
     * counted.
     */
    private static final long TREE_TIMEOUT_MILLIS = 400;

    private final Node node;
    private final List<StorageEngine> engines;
    private final List<Mailbox> mailboxes;

    RepairView(Node node, List<StorageEngine> engines, List<Mailbox> mailboxes) {
        this.node = node;
        this.engines = engines;
        this.mailboxes = mailboxes;
    }

    @Override
    public List<HintBacklog> hints() {
        SortedMap<NodeId, HintBacklog> countsByTarget = new TreeMap<>();
        for (StorageEngine engine : engines) {
            for (HintBacklog count : engine.hintBacklogs()) {
                countsByTarget.merge(count.target(), count, RepairView::sum);
            }
        }
        return List.copyOf(countsByTarget.values());
    }

    private static HintBacklog sum(HintBacklog first, HintBacklog second) {
        return new HintBacklog(
                first.target(),
                first.hints() + second.hints(),
                first.bytes() + second.bytes(),
                Math.min(first.oldestCreatedAtMillis(), second.oldestCreatedAtMillis()));
    }

    @Override
    public SortedSet<PendingRepair> pendingRepairs() {
        return node.repair().pendingRepairs();
    }

    @Override
    public long wallMillis() {
        return System.currentTimeMillis();
    }

    @Override
    public AntiEntropyStatus antiEntropy() {
        return node.repair().antiEntropyStatus();
    }

    @Override
    public void startRound(IntConsumer listener) {
        node.repair().startRound(listener);
    }

    @Override
    public long backgroundBytesPerSecond() {
        return node.backgroundBytesPerSecond();
    }

    @Override
    public void collectRepairState(Consumer<RepairState> listener) {
        node.repair().peerStatuses(peerStatuses -> countTrustedTrees(peerStatuses, listener));
    }

    private void countTrustedTrees(
            List<PeerRepairStatus> peerStatuses, Consumer<RepairState> listener) {
        List<PartitionId> partitions =
                peerStatuses.stream().map(PeerRepairStatus::partition).distinct().toList();
        if (partitions.isEmpty()) {
            listener.accept(new RepairState(peerStatuses, 0, 0));
            return;
        }
        ShardMap shards = new ShardMap(engines.size());
        AtomicInteger trusted = new AtomicInteger();
        AtomicInteger untrusted = new AtomicInteger();
        CompletableFuture<Boolean> counted = new CompletableFuture<>();
        var _ =
                counted.completeOnTimeout(false, TREE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                        .thenRun(() ->
                                listener.accept(
                                        new RepairState(
                                                peerStatuses, trusted.get(), untrusted.get())));
        Consumer<Boolean> onTreeResult =
                isTrusted -> {
                    (isTrusted ? trusted : untrusted).incrementAndGet();
                    if (trusted.get() + untrusted.get() == partitions.size()) {
                        counted.complete(true);
                    }
                };
        for (PartitionId partition : partitions) {
            int shard = shards.shardOf(partition);
            TreeQuery root = TreeQuery.root(partition, 1);
            mailboxes
                    .get(shard)
                    .post(() ->
                            engines.get(shard)
                                    .readTreeNode(
                                            root,
                                            view ->
                                                    onTreeResult.accept(
                                                            view != null && view.trusted())));
        }
    }

    @Override
    public void reportUncopied(Consumer<Map<String, Set<Integer>>> listener) {
        node.repair().reportUncopied(listener);
    }

    @Override
    public void reportReadChecks(Consumer<ReadCheckReport> listener) {
        node.repair().reportReadChecks(listener);
    }

    @Override
    public void reportLag(Consumer<LagReport> listener) {
        node.repair().reportLag(listener);
    }

    @Override
    public ScrubStatus scrub() {
        return node.repair().scrubStatus();
    }

    @Override
    public void startScrub(Runnable onStarted) {
        node.repair().startScrub(onStarted);
    }

    @Override
    public void acceptLosses(long timeoutNanos, Consumer<LossAcceptance.Result> listener) {
        node.repair().acceptLosses(timeoutNanos, listener);
    }
}
