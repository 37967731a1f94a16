package coterie.node;

import coterie.cluster.environment.Environment;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.shard.ShardContext;
import coterie.cluster.status.LagReport;
import coterie.cluster.status.ReadCheckCount;
import coterie.cluster.status.ReadCheckReport;
import coterie.node.migration.HintDrain;
import coterie.node.safety.MemberSafety;
import coterie.replication.hint.HintAges;
import coterie.replication.repair.AntiEntropyStatus;
import coterie.replication.repair.LossAcceptance;
import coterie.replication.repair.PeerRepairStatus;
import coterie.replication.repair.ScrubStatus;
import coterie.ring.NodeId;
import coterie.storage.HintBacklog;
import coterie.storage.row.PendingRepair;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;

/**
 * Holds the background tasks that run once for each node, on its first shard: the timer of
 * anti-entropy rounds, the reports of lag and hint ages, and the waits that end a change of n or w.
 * It also starts repairs and scrubs on all shards, and sums their status.
 */
public final class NodeRepair {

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

    /** Reports {@link MemberSafety#uncopied}. The listener is called on a shard's mailbox. */
    public void reportUncopied(Consumer<Map<String, Set<Integer>>> listener) {
        shards.first().post(() -> changeDrain.report(listener));
    }

    /**
     * Immediately starts a round of anti-entropy repair over every partition and peer.
     *
     * @param listener receives the round's number, on a shard's mailbox
     */
    public void startRound(IntConsumer listener) {
        shards.first().post(() -> listener.accept(timer.startRound()));
    }

    /** Reports the writes that replicas may lack. The listener is called on a shard's mailbox. */
    public void reportLag(Consumer<LagReport> listener) {
        shards.first().post(() -> lagReporter.report(listener));
    }

    /** Sums the shards' recent read checks. The listener is called on a shard's mailbox. */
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

    /** The progress of the latest round of anti-entropy repair. */
    public AntiEntropyStatus antiEntropyStatus() {
        return shards.stream()
                .map(shard -> shard.ordinaryShard().antiEntropy().status())
                .reduce(AntiEntropyStatus::plus)
                .orElse(AntiEntropyStatus.NONE);
    }

    /**
     * Collects the repair status of each partition with each peer.
     *
     * @param listener receives the statuses on a shard's mailbox, ordered by shard, partition and
     *     peer
     */
    public void peerStatuses(Consumer<List<PeerRepairStatus>> listener) {
        List<PeerRepairStatus> statuses = new ArrayList<>();
        shards.visitInTurn(
                shard -> statuses.addAll(shard.ordinaryShard().antiEntropy().peerStatuses()),
                () -> listener.accept(List.copyOf(statuses)));
    }

    /** Starts a pass of the scrub on all shards, and then calls back on one of their mailboxes. */
    public void startScrub(Runnable onStarted) {
        startScrub(0, onStarted);
    }

    private void startScrub(int shard, Runnable onStarted) {
        shards.get(shard)
                .post(() -> {
                    shards.get(shard).ordinaryShard().scrub().startUrgentPass();
                    if (shard + 1 == shards.size()) {
                        onStarted.run();
                    } else {
                        startScrub(shard + 1, onStarted);
                    }
                });
    }

    /** The progress of the scan for corruption. */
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
        List<HintBacklog> hints =
                shards.stream()
                        .flatMap(shard -> shard.context().engine().hintBacklogs().stream())
                        .toList();
        return hintAges.oldestAgeMillis(environment.nanos(), environment.wallMillis(), hints);
    }

    /** See {@link LossAcceptance}. The listener is called on a shard's mailbox. */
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
