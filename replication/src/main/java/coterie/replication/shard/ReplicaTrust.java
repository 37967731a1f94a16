package coterie.replication.shard;

import static coterie.storage.LossMarker.ALL_COPIES;
import static coterie.storage.LossMarker.EXCLUDED_BUCKET;
import static coterie.storage.LossMarker.KEYS;
import static coterie.storage.LossMarker.LOCAL_COPIES;
import static coterie.storage.LossMarker.SINGLE_COPIES;
import static coterie.storage.LossMarker.UNKNOWN_COPIES;
import static coterie.storage.PendingRepair.Reason.LOSS_MARKER;
import static coterie.storage.PendingRepair.Reason.MISSED_HINT;
import static coterie.storage.PendingRepair.Reason.POSSIBLE_DATA_LOSS;

import coterie.replication.api.BucketProperties;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Replicas;
import coterie.storage.LossMarker;
import coterie.storage.PendingRepair;
import coterie.storage.PendingRepairChange;
import coterie.storage.PendingRepairChange.MarkPending;
import coterie.storage.PendingRepairChange.MarkRepaired;
import coterie.storage.StorageEngine;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Knows whether a shard's replicas may lack data. It alone interprets and changes the table of
 * pending repairs. {@code docs/internals/repair.md} has the transitions, and the proof of the rule
 * for strict reads.
 */
public final class ReplicaTrust {
    /** What this replica may lack of some keys in a partition, in order of severity. */
    public enum State {
        WHOLE,
        /** It may lack writes that other replicas have, until it has been compared with them. */
        UNVERIFIED,
        /** Corruption has destroyed unknown records, and no whole replica has been found yet. */
        DAMAGED,
        /**
         * Unknown records are gone from all their replicas, so no key can be reported as absent.
         */
        LOST;

        public boolean mayBeLost() {
            return this == DAMAGED || this == LOST;
        }
    }

    private static final NodeId LOWEST_NAME = new NodeId("-");

    private final NodePort node;
    private final NodeId self;
    private final StorageEngine engine;
    private final Rings rings;
    private final ReplicaPlacement placement;
    private final List<PartitionId> partitions;

    /** The storage drops a change that it cannot store, so {@link #review} repeats these. */
    private final Map<PendingRepairChange, Runnable> unsaved = new LinkedHashMap<>();

    /** Partitions whose comparisons with the current ring's replicas are not recorded yet. */
    private final Set<PartitionId> toReschedule = new TreeSet<>();

    private volatile boolean hasPeers;
    private volatile List<PartitionId> lostPartitions = List.of();

    ReplicaTrust(NodePort node, StorageEngine engine, Rings rings, List<PartitionId> partitions) {
        this.node = node;
        this.self = node.self();
        this.engine = engine;
        this.rings = rings;
        this.placement = new ReplicaPlacement(self, rings);
        this.partitions = partitions;
        publish();
    }

    public State stateOf(PartitionId partition, String bucket) {
        return stateOf(partition, bucket, Replicas.MAX_COUNT);
    }

    /**
     * The state for one request.
     *
     * @param n the request's N, which matters if it is lower than the bucket's
     */
    public State stateOf(PartitionId partition, String bucket, int n) {
        if (isClean()) {
            return State.WHOLE;
        }
        if (lostN(partition, bucket) >= Math.min(n, rings.bucketProperties(bucket).lowestN())) {
            return State.LOST;
        }
        if (isDamaged(partition)) {
            return State.DAMAGED;
        }
        return uncomparedPeers(partition).isEmpty() ? State.WHOLE : State.UNVERIFIED;
    }

    /** Whether the partition counts for a strict read, apart from single corrupt records. */
    public boolean countsForStrictRead(PartitionId partition, String bucket, int n, int r) {
        if (!node.isRollbackCheckDone() || isClean()) {
            return node.isRollbackCheckDone();
        }
        Replicas replicas = placement.readReplicas(partition);
        int primaryCount = Math.max(n, rings.bucketProperties(bucket).n());
        int uncompared = 0;
        for (int position :
                uncomparedPeers(partition).stream().map(replicas::position).sorted().toList()) {
            uncompared++;
            if (position < Math.max(primaryCount, r + uncompared)
                    || position == Replicas.MAX_COUNT) {
                return false;
            }
        }
        return !isDamaged(partition) || isOnlyReplica(partition, Replicas.MAX_COUNT);
    }

    /** Whether a comparison with this replica restores another's records with this N. */
    public boolean isWhole(PartitionId partition, int n) {
        return !isDamaged(partition) && lostN(partition, 0) < n;
    }

    /** Whether any bucket may be {@link State#LOST} in the partition. */
    public boolean isLost(PartitionId partition) {
        return lostN(partition, 0) > 0;
    }

    public boolean isDamaged(PartitionId partition) {
        return engine.pendingRepairs().containsKey(LOCAL_COPIES.in(partition));
    }

    /** Whether no partition is unverified or damaged. Thread-safe. */
    public boolean isVerified() {
        return !(engine.mayHaveLostData() && hasPeers) && !unverified().containsKey(self);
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
            if (row.reason() != LOSS_MARKER || markerOf(row) == LOCAL_COPIES) {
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
        return unverified(self, engine.pendingRepairs().keySet());
    }

    /** The members that await a repair which the disk does not record yet. */
    public Set<NodeId> unrecordedLaggingMembers() {
        return unverified(
                        self,
                        unsaved.keySet().stream()
                                .flatMap(change ->
                                        change instanceof MarkPending mark
                                                ? Stream.of(mark.pendingRepair())
                                                : Stream.empty())
                                .toList())
                .keySet();
    }

    /** The comparisons that this shard needs in order to be verified. */
    public List<PendingRepair> comparisons() {
        return List.copyOf(rows(row -> row.reason() == POSSIBLE_DATA_LOSS).keySet());
    }

    public boolean hasRecordedComparison(PartitionId partition, NodeId peer) {
        return engine.pendingRepairs()
                .containsKey(new PendingRepair(partition, peer, POSSIBLE_DATA_LOSS));
    }

    /** Includes former replicas, until comparisons with their successors are recorded. */
    public Set<NodeId> uncomparedPeers(PartitionId partition) {
        Set<NodeId> peers = new TreeSet<>();
        if (engine.mayHaveLostData() || toReschedule.contains(partition)) {
            peers.addAll(peers(partition));
        }
        rowsOf(partition)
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

    /**
     * The damaged partitions that the current replicas have restored as far as they can, and the
     * losses of unknown size.
     */
    public List<PartitionId> toAssess() {
        return rows(row -> markerOf(row) == LOCAL_COPIES || isSizeUnknown(row.partition()))
                .keySet()
                .stream()
                .map(PendingRepair::partition)
                .distinct()
                .filter(partition ->
                        partitions.contains(partition)
                                && uncomparedPeers(partition).stream()
                                        .allMatch(peer ->
                                                placement.isReplica(partition, peer)
                                                        && !placement
                                                                .readReplicas(partition)
                                                                .contains(peer)))
                .toList();
    }

    /** The peers' missed writes, each with the commit that last recorded it. */
    public SortedMap<PendingRepair, Long> missedWrites() {
        return rows(row -> row.reason() == MISSED_HINT);
    }

    /** The partitions with lost keys, each with the commit that last recorded one. Thread-safe. */
    public SortedMap<PartitionId, Long> partitionsWithLostKeys() {
        SortedMap<PartitionId, Long> commits = new TreeMap<>();
        rows(row -> markerOf(row) == KEYS)
                .forEach((row, commit) -> commits.put(row.partition(), commit));
        return commits;
    }

    /**
     * Returns false if the same is still being recorded, in a commit that covers this write too.
     */
    public boolean onWriteMissed(NodeId peer, Key key) {
        return save(
                new MarkPending(new PendingRepair(rings.partitionOf(key), peer, MISSED_HINT)),
                () -> {});
    }

    /** Makes one attempt, because the caller keeps the hint until it succeeds. */
    public void beforeDroppingHint(NodeId peer, Key key, Runnable onDurable) {
        apply(
                new MarkPending(new PendingRepair(rings.partitionOf(key), peer, MISSED_HINT)),
                onDurable);
    }

    /** Ends the repair, unless a later commit has recorded it again. */
    public void onRepaired(PendingRepair row, long commit) {
        if (engine.pendingRepairs().containsKey(row)) {
            apply(new MarkRepaired(row, commit), () -> {});
        }
    }

    public void onCompared(PartitionId partition, NodeId peer, long commit) {
        onRepaired(new PendingRepair(partition, peer, POSSIBLE_DATA_LOSS), commit);
    }

    public void onKeyLost(Key key) {
        save(new MarkPending(KEYS.in(rings.partitionOf(key))), () -> {});
    }

    public void onLostKeysEnded(PartitionId partition, long commit, Runnable onDurable) {
        apply(new MarkRepaired(KEYS.in(partition), commit), onDurable);
    }

    /** The directory is older than peers remember it. Its records stay, but are unverified. */
    public void onRollbackDetected(Runnable onDurable) {
        save(new PendingRepairChange.RecordRollback(), onDurable);
    }

    /**
     * Every comparison is repeated, because an uncompared peer may give its data to a compared one.
     */
    public void onRingChanged() {
        toReschedule.clear();
        comparisons().forEach(row -> toReschedule.add(row.partition()));
        List.copyOf(toReschedule).forEach(this::reschedule);
        publish();
    }

    /**
     * Makes a damaged partition whole or lost.
     *
     * @param n the largest N whose replicas all lack records, or 0
     */
    public void onAssessed(PartitionId partition, int n) {
        if (!isDamaged(partition) && isSizeUnknown(partition)) {
            // Some N was lost, even if a replaced disk now looks whole.
            int lowestN = replicaCounts(rings.metadata()).tailSet(2).first();
            apply(
                    new MarkPending(LossMarker.upTo(Math.max(n, lowestN), partition)),
                    () -> clear(ALL_COPIES.in(partition)));
            return;
        }
        Runnable end =
                () -> {
                    publish();
                    clear(LOCAL_COPIES.in(partition));
                };
        if (n > 0 && isDamaged(partition)) {
            apply(
                    new MarkPending(
                            hasExactLosses()
                                    ? LossMarker.upTo(n, partition)
                                    : ALL_COPIES.in(partition)),
                    end);
        } else {
            end.run();
        }
    }

    /** A bucket does not become lost because its n is lowered. */
    public void onMetadataChanged(ClusterMetadata before) {
        for (PartitionId partition : hasExactLosses() ? lostPartitions : List.<PartitionId>of()) {
            int n = lostN(partition, 0);
            // The loss may yet grow, or be of keys that chose their own N in any bucket.
            if (isDamaged(partition) || replicaCounts(before).first() > n) {
                continue;
            }
            Stream.concat(
                            before.buckets().keySet().stream(),
                            rings.metadata().buckets().keySet().stream())
                    .filter(bucket ->
                            before.bucket(bucket).lowestN() > n
                                    && rings.bucketProperties(bucket).lowestN() <= n)
                    .forEach(bucket ->
                            save(
                                    new MarkPending(LossMarker.excluding(bucket, partition)),
                                    () -> {}));
        }
    }

    /**
     * Makes the missing keys of the lost ranges absent. Damage that is not assessed yet remains.
     *
     * @param bucket null for all
     */
    public void acceptLoss(@Nullable String bucket, Runnable onDurable) {
        applyAll(
                bucket == null
                        ? rows(row -> lostN(row) > 0).keySet().stream()
                                .map(row -> new MarkRepaired(row, Long.MAX_VALUE))
                                .toList()
                        : lostPartitions.stream()
                                .map(partition ->
                                        new MarkPending(LossMarker.excluding(bucket, partition)))
                                .toList(),
                () -> {
                    publish();
                    onDurable.run();
                });
    }

    /**
     * Applies the ring to what the storage has recorded without knowing it. It is called
     * periodically, because any of these commits may fail.
     *
     * @param onComparisonsDue runs when an empty start or a rollback has been recorded
     */
    public void review(Runnable onComparisonsDue) {
        List.copyOf(unsaved.keySet()).forEach(this::submit);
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
            apply(new PendingRepairChange.AcknowledgeLostWrites(comparisons), onComparisonsDue);
        }
        for (PendingRepair row : engine.pendingRepairs().keySet()) {
            if (row.reason() == POSSIBLE_DATA_LOSS
                    && !placement.isReplica(row.partition(), row.peer())) {
                toReschedule.add(row.partition());
            } else if (row.reason() == LOSS_MARKER && isObsolete(row)) {
                clear(row);
            } else if (markerOf(row) == UNKNOWN_COPIES) {
                apply(new MarkPending(SINGLE_COPIES.in(row.partition())), () -> clear(row));
            }
        }
        List.copyOf(toReschedule).forEach(this::reschedule);
        publish();
    }

    /**
     * A loss from before version 0.7 counts for every N. After a drop it stays so, because a newer
     * marker would cover the dropped bucket again.
     */
    private boolean isSizeUnknown(PartitionId partition) {
        return hasExactLosses()
                && engine.pendingRepairs().containsKey(ALL_COPIES.in(partition))
                && rowsOf(partition).noneMatch(row -> markerOf(row) == LossMarker.EXCLUDED_BUCKET);
    }

    private boolean isObsolete(PendingRepair marker) {
        return !partitions.contains(marker.partition())
                || switch (markerOf(marker)) {
                    case SINGLE_COPIES, UNKNOWN_COPIES -> lostN(marker) == 0;
                    case EXCLUDED_BUCKET -> !isLost(marker.partition());
                    case null, default -> false;
                };
    }

    private void reschedule(PartitionId partition) {
        Epoch epoch = rings.epoch();
        applyAll(
                peers(partition).stream()
                        .map(peer ->
                                new MarkPending(
                                        new PendingRepair(partition, peer, POSSIBLE_DATA_LOSS)))
                        .toList(),
                () -> {
                    if (epoch.equals(rings.epoch())) {
                        toReschedule.remove(partition);
                        uncomparedPeers(partition).stream()
                                .filter(peer ->
                                        !placement.isReplica(partition, self)
                                                || !placement.isReplica(partition, peer))
                                .forEach(peer ->
                                        onCompared(partition, peer, engine.lastCommitNumber()));
                    }
                });
    }

    private int lostN(PartitionId partition, String bucket) {
        if (!isLost(partition)) {
            return 0;
        }
        PendingRepair exclusion = LossMarker.excluding(bucket, partition);
        return unsaved.containsKey(new MarkPending(exclusion))
                ? 0
                : lostN(partition, engine.pendingRepairs().getOrDefault(exclusion, 0L));
    }

    /** The largest N whose keys were declared lost in or after the commit, or 0. */
    private int lostN(PartitionId partition, long sinceCommit) {
        return rowsOf(partition)
                .filter(row -> engine.pendingRepairs().getOrDefault(row, 0L) >= sinceCommit)
                .mapToInt(this::lostN)
                .max()
                .orElse(0);
    }

    /** An only copy needs no assessment. */
    private int lostN(PendingRepair row) {
        return switch (markerOf(row)) {
            case LOCAL_COPIES ->
                    isOnlyReplica(row.partition(), Replicas.MAX_COUNT) ? Replicas.MAX_COUNT : 0;
            case SINGLE_COPIES -> isOnlyReplica(row.partition(), 1) ? 1 : 0;
            case UNKNOWN_COPIES ->
                    isOnlyReplica(row.partition(), 1) && replicaCounts(rings.metadata()).contains(1)
                            ? 1
                            : 0;
            case null, default -> LossMarker.lostN(row);
        };
    }

    /** Every N that the buckets' keys may have. */
    public static SortedSet<Integer> replicaCounts(ClusterMetadata metadata) {
        SortedSet<Integer> counts = new TreeSet<>(List.of(BucketProperties.DEFAULT.n()));
        metadata.buckets()
                .values()
                .forEach(bucket -> counts.addAll(bucket.earlierN().with(bucket.n()).values()));
        return counts;
    }

    private boolean isOnlyReplica(PartitionId partition, int n) {
        return placement.readReplicas(partition).nodes(n).equals(List.of(self));
    }

    /** Release 0.6.0 would forget the markers that it does not know. */
    private boolean hasExactLosses() {
        return rings.metadata().supports(ClusterVersion.V0_7);
    }

    private boolean isClean() {
        return !engine.mayHaveLostData()
                && engine.pendingRepairs().isEmpty()
                && toReschedule.isEmpty();
    }

    private static @Nullable LossMarker markerOf(PendingRepair row) {
        return row.reason() == LOSS_MARKER ? LossMarker.ofPeer(row.peer()) : null;
    }

    private SortedMap<PendingRepair, Long> rows(Predicate<PendingRepair> filter) {
        SortedMap<PendingRepair, Long> rows = new TreeMap<>(engine.pendingRepairs());
        rows.keySet().removeIf(filter.negate());
        return rows;
    }

    /** The rows about this shard's own replica. */
    private Stream<PendingRepair> rowsOf(PartitionId partition) {
        return engine
                .pendingRepairs()
                .tailMap(new PendingRepair(partition, LOWEST_NAME, POSSIBLE_DATA_LOSS))
                .keySet()
                .stream()
                .takeWhile(row -> row.partition().equals(partition));
    }

    /** Any commit will do, because the storage marks damage only while the shard is closed. */
    private void clear(PendingRepair marker) {
        onRepaired(marker, Long.MAX_VALUE);
    }

    private boolean save(PendingRepairChange change, Runnable onDurable) {
        boolean isNew = unsaved.putIfAbsent(change, onDurable) == null;
        if (isNew) {
            submit(change);
        }
        return isNew;
    }

    private void submit(PendingRepairChange change) {
        apply(change, () -> Optional.ofNullable(unsaved.remove(change)).ifPresent(Runnable::run));
    }

    private void applyAll(List<? extends PendingRepairChange> changes, Runnable onDurable) {
        List<PendingRepairChange> remaining = new ArrayList<>(changes);
        changes.forEach(change ->
                apply(
                        change,
                        () -> {
                            if (remaining.remove(change) && remaining.isEmpty()) {
                                onDurable.run();
                            }
                        }));
        if (changes.isEmpty()) {
            onDurable.run();
        }
    }

    private void apply(PendingRepairChange change, Runnable onDurable) {
        engine.updatePendingRepairs(change, onDurable);
    }

    private void publish() {
        hasPeers =
                partitions.stream()
                        .anyMatch(
                                partition -> !peersIn(placement.readReplicas(partition)).isEmpty());
        lostPartitions = isClean() ? List.of() : partitions.stream().filter(this::isLost).toList();
    }
}
