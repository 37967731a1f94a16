package coterie.simulator.cluster;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.Losses;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.LossMarker;
import coterie.storage.PendingRepair;
import coterie.storage.RecordLookup;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Derives from the injected damage which losses the cluster must report, and which it may. */
final class PlainLosses {
    /**
     * @param keys those whose copy on the node is gone
     * @param ranges the partitions in which the node cannot tell which keys those are
     * @param states the metadata between the last safe verdict and the damage
     */
    private record Damage(
            long nanos,
            NodeId node,
            List<Key> keys,
            Collection<PartitionId> ranges,
            List<ClusterMetadata> states) {}

    private final PlainTimeline timeline;
    private final SimulatedCluster cluster;
    private final List<Damage> damages = new ArrayList<>();
    private final Set<Key> destroyed = new TreeSet<>();
    private final Set<Key> destroyedBeforeUpgrade = new TreeSet<>();
    private final Set<Key> namedBeforeUpgrade = new TreeSet<>();
    private long safeAtNanos;
    private long acceptsUntilNanos;

    PlainLosses(PlainTimeline timeline) {
        this.timeline = timeline;
        this.cluster = timeline.cluster;
    }

    void onDamage(NodeId node, List<Key> keys, Collection<PartitionId> ranges) {
        // A snapshot has the records and the metadata of an earlier n.
        long sinceNanos = cluster.machine(node).restoredAtNanos() >= safeAtNanos ? 0 : safeAtNanos;
        damages.add(
                new Damage(timeline.now(), node, keys, ranges, timeline.statesSince(sinceNanos)));
        // The damage may have destroyed the last record that named a lost key. See isNoticeable.
        destroyed.removeIf(key ->
                ranges.contains(partitionOf(key))
                        && !mayBeLost(key.bucket(), partitionOf(key))
                        && cluster.machines().stream()
                                .noneMatch(machine -> machine.durableRecord(key).isLost()));
    }

    void onLastCopyDestroyed(Key key, Machine victim) {
        if (isNoticeable(key, victim) && timeline.now() > acceptsUntilNanos) {
            timeline.record(key, () -> "  no copy is left");
            (sharesLosses() ? destroyed : destroyedBeforeUpgrade).add(key);
        }
    }

    /**
     * Nobody can miss an unknown key that an undamaged primary has never received, or that only
     * replaced disks had.
     */
    private boolean isNoticeable(Key key, Machine victim) {
        if (victim.durableRecord(key).isLost()) {
            return true;
        }
        PartitionId partition = partitionOf(key);
        Predicate<NodeId> isDamaged =
                node -> rangeDamages(partition).anyMatch(damage -> damage.node.equals(node));
        Predicate<NodeId> isGone =
                node ->
                        node.equals(victim.id())
                                || isHitSince(node, key, timeline.now())
                                || awaitsComparison(node, victim.id(), partition);
        return replicaSets(timeline.metadata(), key.bucket(), partition)
                .anyMatch(nodes ->
                        nodes.contains(victim.id())
                                && nodes.stream().allMatch(isGone)
                                && nodes.stream().anyMatch(isDamaged));
    }

    private boolean awaitsComparison(NodeId node, NodeId peer, PartitionId partition) {
        List<PendingRepair> repairs = cluster.machine(node).disks().pendingRepairs();
        return repairs.contains(PendingRepair.withUnknownPeer(partition))
                || repairs.contains(
                        new PendingRepair(
                                partition, peer, PendingRepair.Reason.POSSIBLE_DATA_LOSS));
    }

    boolean sharesLosses() {
        return timeline.metadata().supports(ClusterVersion.V0_8);
    }

    /** Older versions can overlook a loss, but one that they name must survive the upgrade. */
    void checkUpgrade() {
        if (sharesLosses()) {
            destroyed.addAll(namedBeforeUpgrade);
            namedBeforeUpgrade.clear();
        } else if (!destroyedBeforeUpgrade.isEmpty()) {
            namedBeforeUpgrade.clear();
            destroyedBeforeUpgrade.stream()
                    .filter(key -> isNamed(key) && !isNamedOnlyForLowerN(key))
                    .forEach(namedBeforeUpgrade::add);
        }
    }

    /** A report names a partition even if only buckets with a lower n have lost it. */
    private boolean isNamedOnlyForLowerN(Key key) {
        int lostN =
                cluster.servingProcesses().stream()
                        .flatMap(process ->
                                cluster.machine(process.self()).disks().pendingRepairs().stream())
                        .filter(row -> row.partition().equals(partitionOf(key)))
                        .mapToInt(LossMarker::lostN)
                        .max()
                        .orElse(0);
        return lostN > 0
                && lostN < timeline.metadata().bucket(key.bucket()).lowestN()
                && !reported().keys().contains(key.toString());
    }

    void onReplaced(Key key) {
        Stream.of(destroyed, destroyedBeforeUpgrade, namedBeforeUpgrade)
                .forEach(keys -> keys.remove(key));
    }

    void onAcceptance(long timeoutNanos) {
        Stream.of(destroyed, destroyedBeforeUpgrade, namedBeforeUpgrade).forEach(Set::clear);
        acceptsUntilNanos = timeline.now() + timeoutNanos;
    }

    void onSafe(long askedAtNanos) {
        safeAtNanos = askedAtNanos;
    }

    boolean hasDamage() {
        return !damages.isEmpty();
    }

    boolean predatesUpgrade(Key key) {
        return destroyedBeforeUpgrade.contains(key);
    }

    boolean mustBeReported(Key key) {
        return destroyed.contains(key);
    }

    boolean isHit(Key key) {
        return hits(key).findAny().isPresent();
    }

    /** Whether the nodes that have lost their copy of the key have been serving for a while. */
    boolean areDamagedReplicasBack(Key key, long nanos) {
        return hits(key)
                .map(damage -> cluster.machine(damage.node))
                .allMatch(machine ->
                        machine.isRetired()
                                || (machine.process() != null
                                        && timeline.isCalm(machine.id(), nanos)));
    }

    private Stream<Damage> hits(Key key) {
        return damages.stream().filter(damage -> damage.keys.contains(key));
    }

    boolean isHitSince(NodeId node, Key key, long nanos) {
        return hits(key).anyMatch(damage -> damage.node.equals(node) && damage.nanos >= nanos);
    }

    /** Whether the key's last damage may have preceded a delayed message of the write. */
    boolean wasHitDuringDelivery(Key key, PlainWrite write) {
        return cluster.scenario().networkFaults().stragglerRate() > 0
                && hits(key)
                        .allMatch(damage ->
                                damage.nanos
                                        <= write.endNanos + LatencyModel.MAX_STRAGGLER_DELAY_NANOS);
    }

    boolean hasReceivedTombstoneSinceLastHit(Key key) {
        return hits(key).allMatch(damage -> damage.nanos <= timeline.lastTombstoneMergeNanos(key));
    }

    OptionalLong firstHitNanos(Key key) {
        return hits(key).mapToLong(Damage::nanos).min();
    }

    /** Whether the key has a corrupt record that neither a read nor a scrub has found. */
    boolean hasLatentDamage(Key key) {
        return hits(key)
                .map(damage -> cluster.machine(damage.node))
                .anyMatch(machine ->
                        !machine.isRetired()
                                && machine.durableRecord(key) instanceof RecordLookup.Corrupt);
    }

    /**
     * Whether every replica that the bucket had in the partition is damaged. A later n counts too,
     * because it may precede the comparison of the replicas.
     */
    boolean mayBeLost(String bucket, PartitionId partition) {
        return Stream.concat(rangeDamages(partition), revivedDamages(partition))
                .flatMap(damage ->
                        Stream.concat(
                                damage.states.stream(),
                                timeline.statesSince(damage.nanos).stream()))
                .flatMap(state -> replicaSets(state, bucket, partition))
                .anyMatch(nodes ->
                        nodes.stream()
                                .allMatch(node ->
                                        cluster.machine(node).hasLostDataSince(safeAtNanos)
                                                || rangeDamages(partition)
                                                        .anyMatch(damage ->
                                                                damage.node.equals(node))));
    }

    private Stream<Damage> rangeDamages(PartitionId partition) {
        return damages.stream()
                .filter(damage -> damage.nanos >= safeAtNanos && damage.ranges.contains(partition));
    }

    /** A snapshot can bring back the marker of an old damage, while it loses the later writes. */
    private Stream<Damage> revivedDamages(PartitionId partition) {
        return damages.stream()
                .filter(damage ->
                        damage.ranges.contains(partition)
                                && cluster.machine(damage.node).restoredAtNanos() >= safeAtNanos);
    }

    private static Stream<List<NodeId>> replicaSets(
            ClusterMetadata state, String bucket, PartitionId partition) {
        BucketProperties properties = PlainDraw.inEffect(state, bucket);
        return Stream.concat(Stream.of(properties.n()), properties.earlierN().values().stream())
                .flatMap(n ->
                        PlainTimeline.rings(state).stream()
                                .map(ring -> ring.replicas(partition).nodes(n)));
    }

    /** What {@code status} and {@code scrub} show. */
    Losses reported() {
        return cluster.servingProcesses().stream()
                .map(process -> process.node().repair().scrubStatus().lost())
                .reduce(Losses.NONE, Losses::plus);
    }

    /** A node that was down or is rolled back reports a range until it learns of the acceptance. */
    List<PartitionId> reportedUnacceptedRanges() {
        return cluster.servingProcesses().stream()
                .map(SimulatedProcess::node)
                .filter(node -> !mayHaveMissedAcceptance(node.metadata()))
                .flatMap(node -> node.repair().scrubStatus().lost().partitions().stream())
                .distinct()
                .map(PartitionId::of)
                .toList();
    }

    private boolean mayHaveMissedAcceptance(ClusterMetadata known) {
        return acceptsUntilNanos > 0
                && known.membership().epoch().value()
                        < timeline.metadata().losses().epochs().last();
    }

    boolean isReported(Key key) {
        return isNamed(key) || reported().keys().size() == Losses.MAX_NAMES;
    }

    private boolean isNamed(Key key) {
        Losses reported = reported();
        return reported.keys().contains(key.toString())
                || reported.partitions().contains(partitionOf(key).value());
    }

    PartitionId partitionOf(Key key) {
        return cluster.partitioner().of(key);
    }
}
