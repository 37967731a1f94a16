package coterie.simulator.cluster;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.message.ConsensusMessage;
import coterie.cluster.message.Message;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.Ring;
import coterie.ring.Topology;
import coterie.simulator.check.TraceHash;
import coterie.simulator.check.TracedScheduler;
import coterie.storage.update.CommitStep;
import coterie.storage.update.Merge;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Advances the cluster of a {@link PlainWorkload}, and records what its operator and client see.
 */
final class PlainTimeline {
    /** Long enough to detect a fault or its end, elect a leader and renew the leases. */
    static final long CALM_MILLIS = 5_000;

    /** The cluster metadata from a time on. */
    private record State(long sinceNanos, ClusterMetadata metadata) {}

    private record Line(long nanos, @Nullable Key key, Supplier<String> text) {}

    final SimulatedCluster cluster;

    /** The nodes whose messages to the metadata log are dropped. */
    final Set<NodeId> muted = new TreeSet<>();

    private final List<State> states = new ArrayList<>();
    private final List<Line> lines = new ArrayList<>();
    private final Map<NodeId, Long> disturbedUntilNanos = new TreeMap<>();
    private final Map<NodeId, Long> startedAtNanos = new TreeMap<>();
    private final Map<Key, Long> tombstoneMergeNanos = new TreeMap<>();
    private int eventCount;

    PlainTimeline(Scenario scenario, SplittableRandom random) {
        cluster =
                new SimulatedCluster(
                        scenario,
                        new TracedScheduler(
                                new TraceHash((_, event, details) -> onTraced(event, details))),
                        random,
                        NodeObserver.NONE);
        cluster.setInterceptor(
                new Interceptor() {
                    @Override
                    public boolean isCheckedByTest(Key key) {
                        return true;
                    }

                    @Override
                    public @Nullable Message alterOutgoing(
                            NodeId from, NodeId to, Message message) {
                        return message instanceof ConsensusMessage && muted.contains(from)
                                ? null
                                : message;
                    }

                    @Override
                    public CommitStep alterStep(NodeId node, CommitStep step) {
                        onStep(step);
                        return step;
                    }
                });
        states.add(new State(0, metadata()));
    }

    private void onStep(CommitStep step) {
        if (step.update() instanceof Merge merge
                && merge.record().siblings().isAbsent()
                && !merge.record().siblings().hasNoWrite()) {
            tombstoneMergeNanos.put(step.slot().key(), now());
        }
    }

    /** When a replica last received a record of the key that has only tombstones, or -1. */
    long lastTombstoneMergeNanos(Key key) {
        return tombstoneMergeNanos.getOrDefault(key, -1L);
    }

    private void onTraced(String event, String details) {
        switch (event) {
            case "start", "stop", "crash", "retire" -> {
                record(event + " " + details);
                if (event.equals("start")) {
                    startedAtNanos.put(new NodeId(details), now());
                }
                if (now() > 0) {
                    disturb(new NodeId(details), 0);
                }
            }
            case "wipe" -> record("wipe " + details);
            default -> {}
        }
    }

    long now() {
        return cluster.scheduler().now();
    }

    long wallMillis() {
        return cluster.scheduler().time().wallMillis();
    }

    ClusterMetadata metadata() {
        return cluster.metadataChecker().latestMetadata();
    }

    BucketProperties bucket() {
        return metadata().bucket(PlainDraw.BUCKET);
    }

    BucketProperties bucketOf(Key key) {
        return PlainDraw.inEffect(metadata(), key.bucket());
    }

    /** The metadata at that time, and each later change of the ring, the bucket or the version. */
    List<ClusterMetadata> statesSince(long nanos) {
        int first = states.size() - 1;
        while (first > 0 && states.get(first).sinceNanos >= nanos) {
            first--;
        }
        return states.subList(first, states.size()).stream().map(State::metadata).toList();
    }

    static boolean hasSameRingAndBucket(ClusterMetadata first, ClusterMetadata second) {
        return first.membership().epoch().equals(second.membership().epoch())
                && first.buckets().equals(second.buckets());
    }

    static List<Ring> rings(ClusterMetadata metadata) {
        Topology topology = metadata.membership().topology();
        return topology.extraWriteRing() == null
                ? List.of(topology.readRing())
                : List.of(topology.readRing(), topology.extraWriteRing());
    }

    static List<NodeId> primaries(Ring ring, Key key, int n) {
        return ring.replicas(ring.partitioner().of(key)).nodes(n);
    }

    /** Notes that a fault affects the node from now on, for this long. */
    void disturb(NodeId node, long millis) {
        disturbedUntilNanos.merge(node, now() + millis * Scenario.MILLIS, Math::max);
    }

    /** Whether the node has been steadily up or down since well before that time. */
    boolean isCalm(NodeId node, long nanos) {
        return !cluster.network().isPartitioned()
                && muted.isEmpty()
                && !isDisturbedSince(node, nanos - CALM_MILLIS * Scenario.MILLIS);
    }

    boolean isDisturbedSince(NodeId node, long nanos) {
        return disturbedUntilNanos.getOrDefault(node, Long.MIN_VALUE) >= nanos;
    }

    boolean hasStartedSince(NodeId node, long nanos) {
        return startedAtNanos.getOrDefault(node, Long.MIN_VALUE) >= nanos;
    }

    void after(long millis, Runnable task) {
        cluster.scheduler().after(millis * Scenario.MILLIS, "the operator", task);
    }

    void advance(long millis) {
        await(millis, () -> false);
    }

    /** Returns whether the condition became true in time. */
    boolean await(long millis, BooleanSupplier condition) {
        long deadline = now() + millis * Scenario.MILLIS;
        while (!condition.getAsBoolean()) {
            if (!cluster.scheduler().step(deadline)) {
                return false;
            }
            ClusterMetadata last = states.getLast().metadata;
            if (last.version() != metadata().version()
                    || !last.membership().epoch().equals(metadata().membership().epoch())
                    || !last.buckets().equals(metadata().buckets())) {
                states.add(new State(now(), metadata()));
                PendingRingChange change = metadata().membership().pendingChange();
                record(
                        "version %s, epoch %s%s, %s"
                                .formatted(
                                        metadata().version().label(),
                                        metadata().membership().epoch(),
                                        change == null
                                                ? ""
                                                : " ("
                                                        + change.step()
                                                        + " "
                                                        + change.change()
                                                        + ")",
                                        PlainDraw.describe(bucket())));
            }
        }
        return true;
    }

    /** Records a fault, an action of the operator, or a change of the metadata. */
    void record(String event) {
        eventCount++;
        record(null, () -> event);
    }

    void record(@Nullable Key key, Supplier<String> text) {
        lines.add(new Line(now(), key, text));
    }

    int eventCount() {
        return eventCount;
    }

    /** The key's requests, between the events that concern all keys. */
    List<String> history(@Nullable Key key) {
        return lines.stream()
                .filter(line -> line.key == null || line.key.equals(key))
                .map(line -> line.nanos / Scenario.MILLIS + " ms: " + line.text.get())
                .toList();
    }
}
