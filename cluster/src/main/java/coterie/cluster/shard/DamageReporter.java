package coterie.cluster.shard;

import static coterie.storage.row.LossMarker.LOCAL_COPIES;
import static coterie.storage.row.LossMarker.SINGLE_COPIES;
import static coterie.storage.row.LossMarker.UNKNOWN_COPIES;

import coterie.cluster.environment.NodePort;
import coterie.cluster.environment.ShardDependencies;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.Command.Damaged.SingleCopies;
import coterie.ring.Epoch;
import coterie.ring.PartitionId;
import coterie.storage.row.LossMarker;
import coterie.storage.row.PendingRepair;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Tells the metadata log of a shard's damaged partitions, and of their repair. The log then decides
 * what is lost. Only one report is in flight at a time.
 */
final class DamageReporter {
    /** The markers that the storage writes when it finds that a partition has lost records. */
    static final Set<LossMarker> MARKERS = EnumSet.of(LOCAL_COPIES, SINGLE_COPIES, UNKNOWN_COPIES);

    private static final long TIMEOUT_NANOS = 3_000_000_000L;

    /**
     * @param markers the local markers to clear once the metadata log has recorded the command
     */
    record Report(Command command, List<PendingRepair> markers) {}

    private record Committed(Report report, Epoch epoch) {}

    private final NodePort node;
    private final ShardDependencies shard;
    private final Rings rings;
    private final RepairTable table;
    private final ReplicaTrust trust;
    private final List<PartitionId> partitions;
    private boolean isReporting;
    private @Nullable Committed committed;

    DamageReporter(
            NodePort node,
            ShardDependencies shard,
            Rings rings,
            RepairTable table,
            ReplicaTrust trust,
            List<PartitionId> partitions) {
        this.node = node;
        this.shard = shard;
        this.rings = rings;
        this.table = table;
        this.trust = trust;
        this.partitions = partitions;
    }

    /** Takes the next step, if there is one. A failed report is repeated by a later call. */
    void advance() {
        // Clear the markers only once this shard's own metadata includes the committed report.
        // Otherwise neither would show the damage, and the replica would count as complete.
        if (committed != null && rings.epoch().compareTo(committed.epoch()) >= 0) {
            List<PendingRepair> markers = committed.report().markers();
            committed = null;
            table.saveAll(markers.stream().map(RepairTable::clearing).toList(), this::onReported);
        }
        // A stopped shard does not know yet what a salvage will find.
        if (isReporting || trust.isClean() || shard.engine().isStopped()) {
            return;
        }
        // Wait for the rollback check. If it refuses this directory, the damage says nothing about
        // the member's real directory, and must not be recorded for it.
        Report report = node.isRollbackCheckDone() ? nextReport() : null;
        if (report != null) {
            isReporting = true;
            node.commit(
                    report.command(),
                    TIMEOUT_NANOS,
                    state -> shard.mailbox().post(() -> onResult(report, state)));
        }
    }

    private @Nullable Report nextReport() {
        for (SingleCopies singleCopies : SingleCopies.values()) {
            Set<PartitionId> damaged = new TreeSet<>(partitions);
            damaged.removeIf(partition ->
                    !trust.hasUnreportedDamage(partition)
                            || singleCopiesIn(partition) != singleCopies);
            if (!damaged.isEmpty()) {
                return new Report(
                        new Command.Damaged(node.self(), damaged, singleCopies),
                        damaged.stream()
                                .flatMap(partition ->
                                        MARKERS.stream().map(marker -> marker.in(partition)))
                                .filter(table::has)
                                .toList());
            }
        }
        Report storedLoss = trust.markedLosses().nextReport();
        if (storedLoss != null) {
            return storedLoss;
        }
        Set<PartitionId> compared = new TreeSet<>(partitions);
        compared.retainAll(rings.metadata().losses().damagedOn(node.self()));
        compared.removeIf(partition -> !trust.uncomparedPeers(partition).isEmpty());
        return compared.isEmpty()
                ? null
                : new Report(new Command.Compared(node.self(), compared, rings.epoch()), List.of());
    }

    private SingleCopies singleCopiesIn(PartitionId partition) {
        if (table.has(SINGLE_COPIES.in(partition))) {
            return SingleCopies.SOME;
        }
        return table.has(UNKNOWN_COPIES.in(partition)) ? SingleCopies.UNKNOWN : SingleCopies.NONE;
    }

    private void onResult(Report report, @Nullable ClusterMetadata state) {
        if (state != null) {
            committed = new Committed(report, state.membership().epoch());
            advance();
        } else {
            isReporting = false;
        }
    }

    private void onReported() {
        isReporting = false;
        trust.onReported();
    }
}
