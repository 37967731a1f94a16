package coterie.cluster.shard;

import static coterie.storage.row.LossMarker.ALL_COPIES;
import static coterie.storage.row.LossMarker.EXCLUDED_BUCKET;
import static coterie.storage.row.LossMarker.LOCAL_COPIES;
import static coterie.storage.row.LossMarker.SINGLE_COPIES;
import static coterie.storage.row.LossMarker.UNKNOWN_COPIES;

import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Replicas;
import coterie.storage.PendingRepairChange.MarkPending;
import coterie.storage.row.LossMarker;
import coterie.storage.row.PendingRepair;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The lost ranges that only a shard's own markers record. A marker lasts until the metadata log has
 * its report. A directory from before cluster version 0.8 can have such markers for any N.
 */
public final class MarkedLosses {
    private final NodeId self;
    private final RepairTable table;
    private final Rings rings;
    private final List<PartitionId> partitions;

    MarkedLosses(NodeId self, RepairTable table, Rings rings, List<PartitionId> partitions) {
        this.self = self;
        this.table = table;
        this.rings = rings;
        this.partitions = partitions;
    }

    private boolean isDamaged(PartitionId partition) {
        return table.has(LOCAL_COPIES.in(partition));
    }

    /** The largest N whose keys any bucket may have lost, or 0. */
    public int lostN(PartitionId partition) {
        return lostN(partition, 0);
    }

    int lostN(PartitionId partition, String bucket) {
        if (lostN(partition) == 0) {
            return 0;
        }
        PendingRepair exclusion = LossMarker.excluding(bucket, partition);
        return table.unsavedRows().contains(exclusion)
                ? 0
                : lostN(partition, table.commitOf(exclusion));
    }

    /** Whether the bucket has a lost range in any partition. */
    public boolean affects(String bucket) {
        int n = rings.bucketProperties(bucket).lowestN();
        return lostPartitions().stream().anyMatch(partition -> lostN(partition, bucket) >= n);
    }

    private List<PartitionId> lostPartitions() {
        return partitionsOf(table.rows(row -> lostN(row) > 0).keySet());
    }

    private List<PartitionId> partitionsOf(Set<PendingRepair> rows) {
        return rows.stream()
                .map(PendingRepair::partition)
                .distinct()
                .filter(partitions::contains)
                .toList();
    }

    /** The largest N whose keys were declared lost in or after the commit, or 0. */
    private int lostN(PartitionId partition, long sinceCommit) {
        return table.rowsOf(partition)
                .filter(row -> table.commitOf(row) >= sinceCommit)
                .mapToInt(this::lostN)
                .max()
                .orElse(0);
    }

    /**
     * The largest N whose keys the marker shows to be lost, or 0. If this node is the only replica
     * of damaged records, they are lost whatever the other members report.
     */
    private int lostN(PendingRepair row) {
        return switch (LossMarker.of(row)) {
            case LOCAL_COPIES ->
                    isOnlyReplica(row.partition(), Replicas.MAX_COUNT) ? Replicas.MAX_COUNT : 0;
            case SINGLE_COPIES -> isOnlyReplica(row.partition(), 1) ? 1 : 0;
            case UNKNOWN_COPIES ->
                    isOnlyReplica(row.partition(), 1)
                                    && rings.metadata().replicaCounts().contains(1)
                            ? 1
                            : 0;
            case null, default -> LossMarker.lostN(row);
        };
    }

    boolean isOnlyReplica(PartitionId partition, int n) {
        return rings.readRing().replicas(partition).nodes(n).equals(List.of(self));
    }

    /**
     * Whether the marker dates from before version 0.7, and the N of its loss has yet to be
     * determined. Until then it counts for every N. Once a bucket has been dropped and so excluded
     * from the loss, the marker stays as it is, because a newer one would cover that bucket again.
     */
    private boolean isSizeUnknown(PendingRepair row) {
        return LossMarker.of(row) == ALL_COPIES
                && table.has(row)
                && exclusionsOf(row.partition()).findAny().isEmpty();
    }

    private Stream<PendingRepair> exclusionsOf(PartitionId partition) {
        return table.rowsOf(partition).filter(row -> LossMarker.of(row) == EXCLUDED_BUCKET);
    }

    /**
     * Excludes a bucket from a recorded loss when its n is lowered to the lost N or below. Its keys
     * had more replicas when the loss occurred, so they must not begin to read as lost.
     */
    void onMetadataChanged(ClusterMetadata before) {
        for (PartitionId partition : lostPartitions()) {
            int n = lostN(partition);
            // Exclude nothing if the partition is still damaged, because the loss may yet grow, or
            // if no bucket had so low an n: the lost keys then chose their own N, in any bucket.
            if (isDamaged(partition) || before.replicaCounts().first() > n) {
                continue;
            }
            Stream.concat(
                            before.buckets().keySet().stream(),
                            rings.metadata().buckets().keySet().stream())
                    .filter(bucket ->
                            before.bucket(bucket).lowestN() > n
                                    && rings.bucketProperties(bucket).lowestN() <= n)
                    .forEach(bucket ->
                            table.save(
                                    new MarkPending(LossMarker.excluding(bucket, partition)),
                                    () -> {}));
        }
    }

    /**
     * Clears or converts a marker according to the current ring, which the storage did not know
     * when it wrote the marker.
     */
    void review(PendingRepair marker) {
        PartitionId partition = marker.partition();
        LossMarker kind = LossMarker.of(marker);
        if (isPartOfDamageReport(marker)) {
            return;
        }
        if (kind == EXCLUDED_BUCKET
                ? lostN(partition) == 0
                : (kind == SINGLE_COPIES || kind == UNKNOWN_COPIES) && lostN(marker) == 0) {
            table.clear(marker);
        } else if (kind == UNKNOWN_COPIES) {
            table.apply(new MarkPending(SINGLE_COPIES.in(partition)), () -> table.clear(marker));
        } else if (isSizeUnknown(marker)) {
            // Report the partition as damaged. The metadata log determines the lost N once all the
            // replicas have reported their damage.
            table.apply(new MarkPending(LOCAL_COPIES.in(partition)), () -> setLowestSize(marker));
        }
    }

    /**
     * Replaces a marker of unknown size with one for the lowest N above 1 that is in use. The old
     * marker proves a loss, which must stay recorded even if a replica's disk has since been
     * replaced, and reports no damage.
     */
    private void setLowestSize(PendingRepair marker) {
        int lowestN = rings.metadata().replicaCounts().tailSet(2).first();
        table.apply(
                new MarkPending(LossMarker.upTo(lowestN, marker.partition())),
                () -> table.clear(marker));
    }

    private boolean isPartOfDamageReport(PendingRepair marker) {
        return DamageReporter.MARKERS.contains(LossMarker.of(marker))
                && isDamaged(marker.partition());
    }

    /** Returns the report of the first stored loss and of all that are like it, or null. */
    DamageReporter.@Nullable Report nextReport() {
        Set<PendingRepair> markers =
                table.rows(row ->
                                partitions.contains(row.partition())
                                        && lostN(row) > 0
                                        && !isPartOfDamageReport(row)
                                        && !isSizeUnknown(row))
                        .keySet();
        if (markers.isEmpty()) {
            return null;
        }
        int n = lostN(markers.iterator().next());
        Set<Long> exempt = bucketsExemptFrom(markers.iterator().next());
        markers.removeIf(row -> lostN(row) != n || !bucketsExemptFrom(row).equals(exempt));
        return new DamageReporter.Report(
                new Command.Lost(new TreeSet<>(partitionsOf(markers)), n, exempt),
                List.copyOf(markers));
    }

    private Set<Long> bucketsExemptFrom(PendingRepair marker) {
        return exclusionsOf(marker.partition())
                .filter(exclusion -> table.commitOf(exclusion) > table.commitOf(marker))
                .map(LossMarker::excludedHash)
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
