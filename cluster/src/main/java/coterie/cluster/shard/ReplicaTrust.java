package coterie.cluster.shard;

import static coterie.storage.row.LossMarker.KEYS;
import static coterie.storage.row.LossMarker.LOCAL_COPIES;
import static coterie.storage.row.PendingRepair.Reason.LOSS_MARKER;
import static coterie.storage.row.PendingRepair.Reason.MISSED_HINT;
import static coterie.storage.row.PendingRepair.Reason.POSSIBLE_DATA_LOSS;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.environment.NodePort;
import coterie.cluster.environment.ShardDependencies;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.RangeLosses;
import coterie.cluster.shard.Claim.Damage;
import coterie.cluster.shard.Claim.Evidence;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Replicas;
import coterie.storage.PendingRepairChange;
import coterie.storage.PendingRepairChange.MarkPending;
import coterie.storage.PendingRepairChange.MarkRepaired;
import coterie.storage.StorageEngine;
import coterie.storage.row.LossMarker;
import coterie.storage.row.PendingRepair;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Knows whether a shard's replicas may lack data, from its pending repairs and the metadata log.
 * {@link Claim} says what follows from that, and {@code docs/internals/repair.md} has the
 * transitions.
 */
public final class ReplicaTrust {
    private final NodePort node;
    private final NodeId self;
    private final StorageEngine engine;
    private final Rings rings;
    private final ReplicaPlacement placement;
    private final List<PartitionId> partitions;
    private final RepairTable table;
    private final MarkedLosses markedLosses;
    private final DamageReporter reporter;

    /** Partitions whose comparisons with the current ring's replicas are not recorded yet. */
    private final Set<PartitionId> toReschedule = new TreeSet<>();

    /** The members that hold, or have held, hints of this shard's writes. */
    private final Set<NodeId> usedFallbacks = new TreeSet<>();

    private Runnable onComparisonsDue = () -> {};
    private volatile boolean hasPeers;
    private volatile List<PartitionId> lostPartitions = List.of();
    private volatile List<PartitionId> reportedPartitions = List.of();

    ReplicaTrust(
            NodePort node, ShardDependencies shard, Rings rings, List<PartitionId> partitions) {
        this.node = node;
        this.self = node.self();
        this.engine = shard.engine();
        this.rings = rings;
        this.placement = new ReplicaPlacement(self, rings);
        this.partitions = partitions;
        this.table = new RepairTable(engine);
        this.markedLosses = new MarkedLosses(self, table, rings, partitions);
        this.reporter = new DamageReporter(node, shard, rings, table, this, partitions);
        publish();
        toReschedule.addAll(reportedPartitions);
    }

    /** The claim for requests with the bucket's own n. */
    public Claim claimFor(PartitionId partition, String bucket) {
        return evidenceFor(partition, bucket, rings.bucketProperties(bucket).n(), 1).claim();
    }

    /**
     * What the replica knows for a request with this N and R, apart from single corrupt records.
     */
    public Evidence evidenceFor(PartitionId partition, String bucket, int n, int r) {
        boolean mayBeRolledBack = !node.isRollbackCheckDone();
        if (isClean()) {
            return new Evidence(false, Damage.NONE, List.of(), n, r, mayBeRolledBack);
        }
        BucketProperties properties = rings.bucketProperties(bucket);
        int lowestN = properties.lowestN();
        Replicas replicas = placement.readReplicas(partition);
        return new Evidence(
                losses().isLost(partition, bucket, n < lowestN ? n : Integer.MAX_VALUE)
                        || markedLosses.lostN(partition, bucket) >= Math.min(n, lowestN),
                damageOf(partition),
                uncomparedPeers(partition).stream().map(replicas::position).sorted().toList(),
                Math.max(n, properties.n()),
                r,
                mayBeRolledBack);
    }

    /**
     * Returns the state of the partition's damage. A partition's only replica does not wait for its
     * report to be committed, because no other replica could restore the records.
     */
    private Damage damageOf(PartitionId partition) {
        if (hasUnreportedDamage(partition)
                && !markedLosses.isOnlyReplica(partition, Replicas.MAX_COUNT)) {
            return Damage.UNREPORTED;
        }
        return losses().damagedOn(self).contains(partition) ? Damage.REPORTED : Damage.NONE;
    }

    /**
     * Whether this shard has damage to report for the partition. A replica that is still being
     * refilled also reports itself as damaged as soon as another replica is. It cannot restore that
     * replica's records, and the metadata log would otherwise take it for an intact copy.
     */
    boolean hasUnreportedDamage(PartitionId partition) {
        return table.has(LOCAL_COPIES.in(partition))
                || (losses().isDamagedAnywhere(partition)
                        && !losses().damagedOn(self).contains(partition)
                        && placement.readReplicas(partition).contains(self)
                        && !uncomparedPeers(partition).isEmpty());
    }

    /**
     * Whether peers may compare the partition with this replica. They may not while it knows of
     * damage or a loss that the metadata log lacks, because they would take its gaps for absent
     * keys.
     */
    public boolean mayBeCompared(PartitionId partition) {
        return isClean() || !(hasUnreportedDamage(partition) || markedLosses.lostN(partition) > 0);
    }

    public MarkedLosses markedLosses() {
        return markedLosses;
    }

    /** Whether no partition is unverified or damaged. Thread-safe. */
    public boolean isVerified() {
        return !(engine.mayHaveLostData() && hasPeers) && !unverified().containsKey(self);
    }

    /** The stored rows, and a marker for each damage that only the log records. Thread-safe. */
    public List<PendingRepair> pendingRepairs() {
        return Stream.concat(
                        engine.pendingRepairs().keySet().stream(),
                        reportedPartitions.stream().map(LOCAL_COPIES::in))
                .toList();
    }

    /** Thread-safe. */
    public List<PartitionId> lostPartitions() {
        return lostPartitions;
    }

    /** For each member, the partitions in which these rows say that it awaits repair. */
    public static Map<NodeId, Set<Integer>> unverified(
            NodeId self, Collection<PendingRepair> rows) {
        Map<NodeId, Set<Integer>> unverified = new TreeMap<>();
        for (PendingRepair row : rows) {
            if (row.reason() != LOSS_MARKER || LossMarker.of(row) == LOCAL_COPIES) {
                unverified
                        .computeIfAbsent(
                                row.reason() == MISSED_HINT ? row.peer() : self,
                                _ -> new TreeSet<>())
                        .add(row.partition().value());
            }
        }
        return unverified;
    }

    public Map<NodeId, Set<Integer>> unverified() {
        return unverified(self, pendingRepairs());
    }

    /** The members that await a repair which the disk does not record yet. */
    public Set<NodeId> unrecordedLaggingMembers() {
        return unverified(self, table.unsavedRows()).keySet();
    }

    /** The comparisons that this shard needs in order to be verified. */
    public List<PendingRepair> comparisons() {
        return List.copyOf(table.rows(row -> row.reason() == POSSIBLE_DATA_LOSS).keySet());
    }

    public boolean hasRecordedComparison(PartitionId partition, NodeId peer) {
        return table.has(new PendingRepair(partition, peer, POSSIBLE_DATA_LOSS));
    }

    /**
     * The peers with which the partition must be compared before it is verified. They include
     * former replicas, until the comparisons with their successors are recorded.
     */
    public Set<NodeId> uncomparedPeers(PartitionId partition) {
        Set<NodeId> peers = new TreeSet<>();
        if (engine.mayHaveLostData() || toReschedule.contains(partition)) {
            peers.addAll(peers(partition));
        }
        table.rowsOf(partition)
                .filter(row -> row.reason() == POSSIBLE_DATA_LOSS)
                .forEach(row -> peers.add(row.peer()));
        return peers;
    }

    /** The other replicas for any N, in the ring that makes this node one. */
    public List<NodeId> peers(PartitionId partition) {
        Replicas current = placement.readReplicas(partition);
        return peersIn(current.contains(self) ? current : placement.extraWriteReplicas(partition));
    }

    private List<NodeId> peersIn(Replicas replicas) {
        return replicas.contains(self)
                ? replicas.nodes().stream().filter(peer -> !peer.equals(self)).toList()
                : List.of();
    }

    /** The peers' missed writes, each with the commit that last recorded it. */
    public SortedMap<PendingRepair, Long> missedWrites() {
        return table.rows(row -> row.reason() == MISSED_HINT);
    }

    /** The partitions with lost keys, each with the commit that last recorded one. Thread-safe. */
    public SortedMap<PartitionId, Long> partitionsWithLostKeys() {
        SortedMap<PartitionId, Long> commits = new TreeMap<>();
        table.rows(row -> LossMarker.of(row) == KEYS)
                .forEach((row, commit) -> commits.put(row.partition(), commit));
        return commits;
    }

    /**
     * Records that the peer has missed a write of the key, and needs repair. Returns false if that
     * repair is already being recorded, in a commit that covers this write too.
     */
    public boolean onWriteMissed(NodeId peer, Key key) {
        return table.save(
                new MarkPending(new PendingRepair(rings.partitionOf(key), peer, MISSED_HINT)),
                () -> {});
    }

    public void onFallbackUsed(NodeId member) {
        usedFallbacks.add(member);
    }

    /** Returns whether the member has been a fallback since the last call. */
    public boolean takeFallbackUse(NodeId member) {
        return usedFallbacks.remove(member);
    }

    /**
     * Records that the peer needs repair, before its hint is dropped. A failed commit is not
     * retried here, because the caller keeps the hint until {@code onDurable} runs.
     */
    public void beforeDroppingHint(NodeId peer, Key key, Runnable onDurable) {
        table.apply(
                new MarkPending(new PendingRepair(rings.partitionOf(key), peer, MISSED_HINT)),
                onDurable);
    }

    /** Ends the repair, unless a later commit has recorded it again. */
    public void onRepaired(PendingRepair row, long commit) {
        if (table.has(row)) {
            table.apply(
                    new MarkRepaired(row, commit),
                    () -> {
                        if (losses().damagedOn(self).contains(row.partition())
                                && uncomparedPeers(row.partition()).isEmpty()) {
                            reporter.advance();
                        }
                    });
        }
    }

    /**
     * Ends the pending comparison with the peer, unless the partition has unreported damage. A
     * replica that is being refilled counts as damaged only while it has uncompared peers, so
     * ending the comparison first could make it skip its report.
     */
    public void onCompared(PartitionId partition, NodeId peer, long commit) {
        if (mayBeCompared(partition)) {
            onRepaired(new PendingRepair(partition, peer, POSSIBLE_DATA_LOSS), commit);
        }
    }

    public void onKeyLost(Key key) {
        table.save(new MarkPending(KEYS.in(rings.partitionOf(key))), () -> {});
    }

    public void onLostKeysEnded(PartitionId partition, long commit, Runnable onDurable) {
        table.apply(new MarkRepaired(KEYS.in(partition), commit), onDurable);
    }

    /**
     * Records that the data directory was rolled back. Its records stay, but are unverified until
     * they have been compared with the other replicas.
     */
    public void onRollbackDetected(Runnable onDurable) {
        table.save(new PendingRepairChange.RecordRollback(), onDurable);
    }

    /**
     * Requires all comparisons again for each partition that has one pending. In a ring change, an
     * uncompared peer may hand its records to a peer that was already compared.
     */
    public void onRingChanged() {
        usedFallbacks.removeIf(member -> !rings.topology().hasMember(member));
        toReschedule.clear();
        comparisons().forEach(row -> toReschedule.add(row.partition()));
        publish();
        toReschedule.addAll(reportedPartitions);
        List.copyOf(toReschedule).forEach(this::reschedule);
    }

    /** Follows {@link #onRingChanged}, if the epoch has changed too. */
    public void onMetadataChanged(ClusterMetadata before) {
        markedLosses.onMetadataChanged(before);
        publish();
        reporter.advance();
    }

    /** Sends a report that has waited for the check of the data directory. */
    public void reportDamage() {
        reporter.advance();
    }

    void onReported() {
        publish();
        reporter.advance();
        onComparisonsDue.run();
    }

    /** Whether this shard knows of a lost range that the metadata log lacks. */
    public boolean hasUnreportedLoss() {
        return partitions.stream().anyMatch(partition -> markedLosses.lostN(partition) > 0);
    }

    /**
     * Turns the losses that the storage has recorded into comparisons and markers for the current
     * ring, which the storage does not know. It is called periodically, because any of these
     * commits may fail.
     *
     * @param onComparisonsDue runs when an empty start, a rollback or damage has been recorded
     */
    public void review(Runnable onComparisonsDue) {
        this.onComparisonsDue = onComparisonsDue;
        table.retry();
        if (engine.mayHaveLostData()) {
            List<PendingRepair> comparisons =
                    partitions.stream()
                            .flatMap(partition ->
                                    Stream.concat(
                                                    peers(partition).stream(),
                                                    peersIn(placement.extraWriteReplicas(partition))
                                                            .stream())
                                            .distinct()
                                            .map(peer ->
                                                    new PendingRepair(
                                                            partition, peer, POSSIBLE_DATA_LOSS)))
                            .toList();
            table.apply(
                    new PendingRepairChange.AcknowledgeLostWrites(comparisons), onComparisonsDue);
        }
        for (PendingRepair row : engine.pendingRepairs().keySet()) {
            if (row.reason() == POSSIBLE_DATA_LOSS && !isSharedWith(row.partition(), row.peer())) {
                toReschedule.add(row.partition());
            } else if (row.reason() == LOSS_MARKER && !partitions.contains(row.partition())) {
                table.clear(row);
            } else if (row.reason() == LOSS_MARKER) {
                markedLosses.review(row);
            }
        }
        List.copyOf(toReschedule).forEach(this::reschedule);
        publish();
        reporter.advance();
    }

    private void reschedule(PartitionId partition) {
        Epoch epoch = rings.epoch();
        table.applyAll(
                peers(partition).stream()
                        .map(peer ->
                                new MarkPending(
                                        new PendingRepair(partition, peer, POSSIBLE_DATA_LOSS)))
                        .toList(),
                () -> {
                    if (epoch.equals(rings.epoch())) {
                        toReschedule.remove(partition);
                        uncomparedPeers(partition).stream()
                                .filter(peer -> !isSharedWith(partition, peer))
                                .forEach(peer ->
                                        onRepaired(
                                                new PendingRepair(
                                                        partition, peer, POSSIBLE_DATA_LOSS),
                                                engine.lastCommitNumber()));
                    }
                });
    }

    /** Either node may have ceased to be a replica while the row was being saved. */
    private boolean isSharedWith(PartitionId partition, NodeId peer) {
        return placement.isReplica(partition, self) && placement.isReplica(partition, peer);
    }

    private RangeLosses losses() {
        return rings.metadata().losses();
    }

    boolean isClean() {
        return !engine.mayHaveLostData()
                && engine.pendingRepairs().isEmpty()
                && toReschedule.isEmpty()
                && losses().isEmpty();
    }

    /** Updates what other threads read. */
    private void publish() {
        hasPeers =
                partitions.stream()
                        .anyMatch(
                                partition -> !peersIn(placement.readReplicas(partition)).isEmpty());
        lostPartitions =
                isClean() ? List.of() : partitions.stream().filter(this::namesLoss).toList();
        reportedPartitions =
                partitions.stream().filter(losses().damagedOn(self)::contains).toList();
    }

    /**
     * Whether this node lists the partition as lost. All replicas learn of a loss from the
     * metadata, but only those that should hold the lost records list it.
     */
    private boolean namesLoss(PartitionId partition) {
        int n = losses().lostN(partition);
        return markedLosses.lostN(partition) > 0
                || (n > 0 && placement.readReplicas(partition).contains(self, n));
    }
}
