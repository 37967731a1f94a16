package coterie.node;

import coterie.cluster.environment.Environment;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.shard.ShardContext;
import coterie.cluster.status.Lag;
import coterie.cluster.status.LagReport;
import coterie.cluster.status.ReadCheckCount;
import coterie.cluster.status.ReadCheckReport;
import coterie.node.migration.HintDrain;
import coterie.node.safety.MemberSafety;
import coterie.node.status.NodeSnapshot;
import coterie.node.status.RepairService;
import coterie.replication.hint.HintAges;
import coterie.replication.repair.AntiEntropyStatus;
import coterie.replication.repair.LossAcceptance;
import coterie.replication.repair.PeerRepairStatus;
import coterie.replication.repair.ScrubStatus;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.HintBacklog;
import coterie.storage.StorageEngine;
import coterie.storage.StorageStatistics;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.row.PendingRepair;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Holds the background tasks that run once for each node, on its first shard: the timer of
 * anti-entropy rounds, the reports of lag and hint ages, and the waits that end a change of n or w.
 * It also starts repairs and scrubs on all shards, and sums their status.
 */
public final class NodeRepair implements RepairService {

    private final Shards shards;
    private final AntiEntropyTimer timer;
    private final LagReporter lagReporter;
    private final QuorumChangeDrain changeDrain;
    private final QuorumChangeDriver changeDriver;
    private final HintDrain hintDrain;
    private final HintAges hintAges = new HintAges();

    NodeRepair(Shards shards, MetadataLog metadataLog) {
        this.shards = shards;
        this.lagReporter = new LagReporter(shards, metadataLog);
        this.changeDrain = new QuorumChangeDrain(shards, metadataLog);
        ShardContext first = shards.first().context();
        this.changeDriver = new QuorumChangeDriver(first, metadataLog);
        this.hintDrain = new HintDrain(first, metadataLog);
        this.timer =
                new AntiEntropyTimer(
                        first, round -> shards.postToAll(shard -> shard.startRepairRound(round)));
    }

    void start() {
        shards.first()
                .post(() -> {
                    timer.start();
                    onMetadataChanged();
                });
    }

    /** Runs on the first shard's mailbox. */
    void onMetadataChanged() {
        if (shards.first().awaitsMigration()) {
            return;
        }
        changeDrain.onMetadataChanged();
        changeDriver.onMetadataChanged();
        hintDrain.onMetadataChanged();
    }

    @Override
    public void snapshot(Consumer<NodeSnapshot> listener) {
        shards.first().post(() -> takeSnapshot(listener));
    }

    /** Starts on the first shard's mailbox. */
    private void takeSnapshot(Consumer<NodeSnapshot> listener) {
        ShardContext first = shards.first().context();
        Function<List<Lag>, LagReport> lagReport = lagReporter.beginReport();
        List<StorageStatistics> storage = new ArrayList<>();
        List<PeerRepairStatus> sessions = new ArrayList<>();
        List<Lag> lags = new ArrayList<>();
        Map<String, Set<Integer>> uncopied = new TreeMap<>();
        // A change is reported until it has ended, even if this node has done its part.
        for (String bucket : first.rings().metadata().buckets().changing().keySet()) {
            uncopied.put(bucket, new TreeSet<>());
        }
        // A hint that is dropped becomes a pending repair, so the hints are read before those.
        shards.visitInTurn(
                shard -> {
                    storage.add(shard.context().engine().statistics());
                    sessions.addAll(shard.ordinaryShard().antiEntropy().peerStatuses());
                    shard.ordinaryShard().replicaCountRaiser().reportTo(uncopied);
                    shard.reportLag(lags::add);
                },
                () ->
                        listener.accept(
                                new NodeSnapshot(
                                        first.environment().wallMillis(),
                                        List.copyOf(storage),
                                        List.copyOf(sessions),
                                        lagReport.apply(lags),
                                        Collections.unmodifiableMap(uncopied),
                                        hintsByTarget(),
                                        MemberSafety.unverifiedBy(first.self(), pendingRepairs()),
                                        antiEntropyStatus(),
                                        scrubStatus(),
                                        backgroundBytesPerSecond())));
    }

    private Stream<HintBacklog> hints() {
        return shards.stream().flatMap(shard -> shard.context().engine().hintBacklogs().stream());
    }

    private List<HintBacklog> hintsByTarget() {
        Map<NodeId, HintBacklog> targets = new TreeMap<>();
        hints().forEach(backlog -> targets.merge(backlog.target(), backlog, HintBacklog::plus));
        return List.copyOf(targets.values());
    }

    private long backgroundBytesPerSecond() {
        return shards.stream().mapToLong(shard -> shard.context().budget().bytesPerSecond()).sum();
    }

    @Override
    public void checkTrees(PartitionId partition, Consumer<Boolean> listener) {
        Shard shard = shards.of(partition);
        StorageEngine engine = shard.context().engine();
        shard.post(() ->
                engine.readTreeNode(
                        TreeQuery.root(partition, 1),
                        root -> listener.accept(root != null && root.trusted())));
    }

    @Override
    public void startRound(IntConsumer listener) {
        shards.first().post(() -> listener.accept(timer.startRound()));
    }

    @Override
    public void reportReadChecks(Consumer<ReadCheckReport> listener) {
        int percent = shards.first().context().settings().readCheckPercent();
        List<ReadCheckCount> counts = new ArrayList<>();
        SortedSet<String> weakened = new TreeSet<>();
        shards.visitInTurn(
                shard -> {
                    counts.addAll(shard.readChecks().counts());
                    weakened.addAll(shard.readChecks().weakened());
                },
                () ->
                        listener.accept(
                                new ReadCheckReport(
                                        percent,
                                        ReadCheckCount.sum(counts),
                                        List.copyOf(weakened))));
    }

    @Override
    public AntiEntropyStatus antiEntropyStatus() {
        return shards.stream()
                .map(shard -> shard.ordinaryShard().antiEntropy().status())
                .reduce(AntiEntropyStatus::plus)
                .orElse(AntiEntropyStatus.NONE);
    }

    @Override
    public void startScrub(Runnable onStarted) {
        shards.visitInTurn(shard -> shard.ordinaryShard().scrub().startUrgentPass(), onStarted);
    }

    @Override
    public ScrubStatus scrubStatus() {
        return shards.stream()
                .map(shard -> shard.ordinaryShard().scrub().status())
                .reduce(ScrubStatus::plus)
                .orElse(ScrubStatus.NONE);
    }

    /**
     * Passes the age of a member's oldest hint to all shards. Runs on the first shard's mailbox.
     */
    void onOldestHintReported(NodeId member, long requestedAtNanos, long ageMillis) {
        shards.postToAll(shard ->
                shard.ordinaryShard()
                        .tombstoneCollector()
                        .onOldestHintReported(member, requestedAtNanos, ageMillis));
    }

    /**
     * The age of this node's oldest hint; see {@link HintAges}. Runs on the first shard's mailbox.
     */
    long oldestHintMillis() {
        // The hints of a stopped shard are out of sight, but return when it is reopened or
        // salvaged.
        if (shards.stream().anyMatch(shard -> shard.context().engine().isStopped())) {
            return HintAges.UNKNOWN;
        }
        Environment environment = shards.first().context().environment();
        return hintAges.oldestAgeMillis(
                environment.nanos(), environment.wallMillis(), hints().toList());
    }

    @Override
    public void acceptLosses(long timeoutNanos, Consumer<LossAcceptance.Result> listener) {
        shards.first()
                .post(() ->
                        LossAcceptance.start(
                                shards.first().context(), null, timeoutNanos, listener));
    }

    /** The pending repairs of all shards, and a marker for each damaged partition. Thread-safe. */
    public SortedSet<PendingRepair> pendingRepairs() {
        return shards.stream()
                .flatMap(shard -> shard.context().trust().pendingRepairs().stream())
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
