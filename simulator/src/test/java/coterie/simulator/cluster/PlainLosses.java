package coterie.simulator.cluster;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.Losses;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.RecordLookup;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Derives from the injected damage which losses the cluster must report, and which it may. It knows
 * nothing of how nodes track them.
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

    private final PlainTimeline timeline;
    private final SimulatedCluster cluster;
    private final List<Damage> damages = new ArrayList<>();
    private final Map<Key, Long> destroyedAtNanos = new TreeMap<>();
    private long safeAtNanos;
    private long acceptsUntilNanos;

    PlainLosses(PlainTimeline timeline) {
        this.timeline = timeline;
        this.cluster = timeline.cluster;
    }

    void onDamage(NodeId node, List<Key> keys, Collection<PartitionId> ranges) {
        damages.add(
                new Damage(timeline.now(), node, keys, ranges, timeline.statesSince(safeAtNanos)));
    }

    /** Nobody can miss an unknown key that an undamaged primary has never received. */
    void onLastCopyDestroyed(Key key, boolean isKeyKnown) {
        boolean isNoticeable =
                isKeyKnown
                        || replicaSets(timeline.metadata(), key.bucket(), partitionOf(key))
                                .anyMatch(nodes ->
                                        nodes.stream()
                                                .allMatch(node ->
                                                        isHitSince(node, key, timeline.now())));
        if (isNoticeable && timeline.now() > acceptsUntilNanos) {
            timeline.record(key, () -> "  no copy is left");
            destroyedAtNanos.put(key, timeline.now());
        }
    }

    void onReplaced(Key key) {
        destroyedAtNanos.remove(key);
    }

    void onAcceptance(long timeoutNanos) {
        destroyedAtNanos.clear();
        acceptsUntilNanos = timeline.now() + timeoutNanos;
    }

    void onSafe(long askedAtNanos) {
        safeAtNanos = askedAtNanos;
    }

    boolean hasDamage() {
        return !damages.isEmpty();
    }

    /**
     * A disk that is lost afterwards takes the evidence with it, and its successor counts as whole.
     */
    boolean mustBeReported(Key key) {
        Long nanos = destroyedAtNanos.get(key);
        return nanos != null
                && Stream.concat(
                                hits(key).map(Damage::node),
                                replicaSets(timeline.metadata(), key.bucket(), partitionOf(key))
                                        .flatMap(List::stream))
                        .noneMatch(node -> cluster.machine(node).hasLostDataSince(nanos));
    }

    private Stream<Damage> hits(Key key) {
        return damages.stream().filter(damage -> damage.keys.contains(key));
    }

    boolean isHitSince(NodeId node, Key key, long nanos) {
        return hits(key).anyMatch(damage -> damage.node.equals(node) && damage.nanos >= nanos);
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
        return rangeDamages(partition)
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

    private static Stream<List<NodeId>> replicaSets(
            ClusterMetadata state, String bucket, PartitionId partition) {
        BucketProperties properties = state.bucket(bucket);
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
