package coterie.simulator.cluster;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.status.Losses;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.row.RecordLookup;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Derives from the injected damage which losses the cluster must report, and which it may. It knows
 * nothing of how nodes track them, or a wrong marker could excuse itself.
 */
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

    /**
     * Damage or a lost disk has taken a node's records of a partition.
     *
     * @param holders the nodes that had a value of each key then, until it is replaced
     */
    private record Gap(
            long nanos, NodeId node, PartitionId partition, Map<Key, List<NodeId>> holders) {}

    private final PlainTimeline timeline;
    private final SimulatedCluster cluster;
    private final List<Damage> damages = new ArrayList<>();
    private final Set<Key> destroyed = new TreeSet<>();

    private final List<Gap> gaps = new ArrayList<>();

    /** When each node was left with a corrupt record of the key, so that it knows what it lacks. */
    private final Map<Key, Map<NodeId, Long>> corruptedAtNanos = new TreeMap<>();

    private final Set<PartitionId> acceptedRanges = new TreeSet<>();
    private final Map<Excuse, Set<Object>> excused = new EnumMap<>(Excuse.class);
    private long safeAtNanos;
    private long acceptsUntilNanos;

    PlainLosses(PlainTimeline timeline) {
        this.timeline = timeline;
        this.cluster = timeline.cluster;
    }

    /** Notes that the excuse applies to a key or a range, if it does, and returns that. */
    boolean excuseIf(boolean applies, Excuse excuse, Object subject) {
        if (applies) {
            excused.computeIfAbsent(excuse, _ -> new HashSet<>()).add(subject);
        }
        return applies;
    }

    /** The number of keys or ranges to which the excuse has applied. */
    int count(Excuse excuse) {
        return excused.getOrDefault(excuse, Set.of()).size();
    }

    /** The node has lost records of these partitions. The keys are all that were ever written. */
    void onRecordsLost(NodeId node, Collection<PartitionId> partitions, List<Key> keys) {
        for (PartitionId partition : partitions) {
            Map<Key, List<NodeId>> holders = new TreeMap<>();
            for (Key key : keys) {
                if (partitionOf(key).equals(partition)) {
                    holders.put(key, nodesWithValueOf(key));
                    if (cluster.machine(node).durableRecord(key) instanceof RecordLookup.Missing) {
                        corruptionsOf(key).remove(node);
                    }
                }
            }
            gaps.add(new Gap(timeline.now(), node, partition, holders));
        }
    }

    private List<NodeId> nodesWithValueOf(Key key) {
        return cluster.machines().stream()
                .filter(machine -> !machine.durableRecord(key).siblings().isAbsent())
                .map(Machine::id)
                .toList();
    }

    private Map<NodeId, Long> corruptionsOf(Key key) {
        return corruptedAtNanos.computeIfAbsent(key, _ -> new TreeMap<>());
    }

    void onDamage(NodeId node, List<Key> keys, Collection<PartitionId> ranges) {
        // A snapshot has the records and the metadata of an earlier n.
        long sinceNanos = cluster.machine(node).restoredAtNanos() >= safeAtNanos ? 0 : safeAtNanos;
        damages.add(
                new Damage(timeline.now(), node, keys, ranges, timeline.statesSince(sinceNanos)));
        keys.stream()
                .filter(key -> isCorruptOn(cluster.machine(node), key))
                .forEach(key -> corruptionsOf(key).put(node, timeline.now()));
        destroyed.removeIf(key ->
                excuseIf(
                        ranges.contains(partitionOf(key))
                                && !mayBeLost(key.bucket(), partitionOf(key))
                                && !isKnownToBeMissing(key),
                        Excuse.NAME_DESTROYED,
                        key));
    }

    void onLastCopyDestroyed(Key key, Machine victim) {
        if (!excuseIf(!isNoticeable(key, victim), Excuse.UNNOTICEABLE, key)
                && !excuseIf(timeline.now() <= acceptsUntilNanos, Excuse.ACCEPTED_MEANWHILE, key)) {
            timeline.record(key, () -> "  no copy is left");
            destroyed.add(key);
        }
    }

    private boolean isNoticeable(Key key, Machine victim) {
        if (isKnownToBeMissing(key)) {
            return true;
        }
        PartitionId partition = partitionOf(key);
        Predicate<NodeId> isDamaged =
                node -> rangeDamages(partition).anyMatch(damage -> damage.node.equals(node));
        Predicate<NodeId> isGone =
                node ->
                        node.equals(victim.id())
                                || isHitSince(node, key, timeline.now())
                                || cannotHaveCompared(node, victim.id(), key);
        return replicaSets(timeline.metadata(), key.bucket(), partition)
                .anyMatch(nodes ->
                        nodes.contains(victim.id())
                                && nodes.stream().allMatch(isGone)
                                && nodes.stream().anyMatch(isDamaged));
    }

    /** Whether a node has a corrupt record of the key, or must remember that it had one. */
    private boolean isKnownToBeMissing(Key key) {
        return cluster.machines().stream().anyMatch(machine -> isCorruptOn(machine, key))
                || corruptionsOf(key).entrySet().stream()
                        .anyMatch(hit ->
                                !cluster.machine(hit.getKey()).isRetired()
                                        && isPrimarySince(hit.getKey(), key, hit.getValue()));
    }

    /** Whether the injected corruption is still on the disk. */
    private static boolean isCorruptOn(Machine machine, Key key) {
        return !machine.isRetired() && machine.durableRecord(key) instanceof RecordLookup.Corrupt;
    }

    /**
     * Whether the node has lost records, and has not been refilled by the victim: either it has not
     * run since, or it would then have a copy of the key.
     */
    private boolean cannotHaveCompared(NodeId node, NodeId victim, Key key) {
        return gapsOf(node, key)
                .anyMatch(gap ->
                        !timeline.hasStartedSince(node, gap.nanos)
                                || (isPrimarySince(node, key, gap.nanos)
                                        && hasHeldSince(victim, key, gap)));
    }

    /** Whether the node had a value of the key from the start of the gap until just now. */
    private boolean hasHeldSince(NodeId node, Key key, Gap gap) {
        return gap.holders.getOrDefault(key, List.of()).contains(node)
                && isPrimarySince(node, key, gap.nanos)
                && Stream.concat(
                                gapsOf(node, key).map(Gap::nanos),
                                hits(key).filter(hit -> hit.node.equals(node)).map(Damage::nanos))
                        .noneMatch(nanos -> nanos >= gap.nanos && nanos < timeline.now());
    }

    private Stream<Gap> gapsOf(NodeId node, Key key) {
        return gaps.stream()
                .filter(gap -> gap.node.equals(node) && gap.partition.equals(partitionOf(key)));
    }

    private boolean isPrimarySince(NodeId node, Key key, long nanos) {
        return timeline.statesSince(nanos).stream()
                .allMatch(state -> {
                    int n = PlainDraw.inEffect(state, key.bucket()).n();
                    return PlainTimeline.rings(state).stream()
                            .allMatch(ring -> PlainTimeline.primaries(ring, key, n).contains(node));
                });
    }

    /** A write has replaced or deleted the key. */
    void onReplaced(Key key) {
        onCopyExists(key);
        corruptedAtNanos.remove(key);
        gaps.forEach(gap -> gap.holders.remove(key));
    }

    void onCopyExists(Key key) {
        destroyed.remove(key);
    }

    void onAcceptance(long timeoutNanos) {
        destroyed.clear();
        corruptedAtNanos.clear();
        cluster.partitioner().all().stream().filter(this::mayBeLost).forEach(acceptedRanges::add);
        acceptsUntilNanos = timeline.now() + timeoutNanos;
    }

    void onSafe(long askedAtNanos) {
        safeAtNanos = askedAtNanos;
        corruptedAtNanos.clear();
    }

    boolean hasDamage() {
        return !damages.isEmpty();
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
        return hits(key).anyMatch(damage -> isCorruptOn(cluster.machine(damage.node), key));
    }

    /** A node cannot know that no bucket with the default properties had keys in the partition. */
    boolean mayBeLost(PartitionId partition) {
        return Stream.of(PlainDraw.BUCKET, PlainDraw.BYSTANDER, "unconfigured")
                .anyMatch(bucket -> mayBeLost(bucket, partition));
    }

    /**
     * Whether every replica that the bucket had in the partition is damaged. A later n counts too,
     * because it may precede the comparison of the replicas.
     */
    boolean mayBeLost(String bucket, PartitionId partition) {
        return hitsAllReplicas(rangeDamages(partition), bucket, partition)
                || excuseIf(
                        hitsAllReplicas(revivedDamages(partition), bucket, partition),
                        Excuse.REVIVED_DAMAGE,
                        partition);
    }

    private boolean hitsAllReplicas(Stream<Damage> causes, String bucket, PartitionId partition) {
        return causes.flatMap(damage ->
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

    /** Whether the node may still report a range whose loss the operator has accepted. */
    boolean mayHaveMissedAcceptance(NodeId node, PartitionId partition) {
        boolean mustHaveCaughtUp =
                timeline.isCalm(node, timeline.now())
                        && cluster.servingProcesses().stream()
                                .map(SimulatedProcess::self)
                                .anyMatch(peer ->
                                        !peer.equals(node)
                                                && timeline.isCalm(peer, timeline.now()));
        return excuseIf(
                acceptedRanges.contains(partition) && !mustHaveCaughtUp,
                Excuse.MISSED_ACCEPTANCE,
                partition);
    }

    boolean isReported(Key key) {
        Losses reported = reported();
        return reported.keys().contains(key.toString())
                || reported.keys().size() == Losses.MAX_NAMES
                || reported.partitions().contains(partitionOf(key).value());
    }

    PartitionId partitionOf(Key key) {
        return cluster.partitioner().of(key);
    }
}
