package coterie.simulator.consensus;

import coterie.consensus.Bytes;
import coterie.consensus.Entry;
import coterie.consensus.LogMessage;
import coterie.consensus.LogNotification;
import coterie.consensus.ProposalOutcome;
import coterie.consensus.member.LogSettings;
import coterie.ring.NodeId;
import coterie.storage.testkit.VirtualTime;
import java.lang.reflect.RecordComponent;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Measures the cost of a consensus protocol in virtual time, in a cluster with production settings.
 */
public final class LogCosts {
    public static final long MESSAGE_MILLIS = 1;
    public static final long SYNC_MILLIS = 5;
    public static final int COMMAND_BYTES = 100;

    private static final int DECISIONS = 96;
    private static final long TIMEOUT_NANOS = 60_000 * ConsensusScenario.MILLIS;

    private final VirtualTime time = new VirtualTime();
    private final ConsensusCluster cluster;
    private long messages;
    private long bytes;
    private int decidedCount;
    private long lastDecisionNanos;

    /**
     * The cost of one decision: the messages, bytes and syncs of all nodes together, and the
     * latency at the leader.
     */
    public record Cost(double messages, double bytes, double syncs, double millis) {}

    /** Starts a cluster, and waits until it has a leader and is idle. */
    public LogCosts(
            LogProtocol protocol, int voters, long messageMillis, long syncMillis, long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        cluster =
                new ConsensusCluster(
                        protocol,
                        time,
                        voters,
                        0,
                        LogSettings.DEFAULT,
                        ConsensusFault.NONE,
                        random,
                        new CostObserver());
        cluster.configureNetwork(
                0,
                messageMillis * ConsensusScenario.MILLIS,
                messageMillis * ConsensusScenario.MILLIS);
        for (ConsensusHost host : cluster.hosts()) {
            host.setSyncTime(syncMillis * ConsensusScenario.MILLIS, true);
            host.start();
        }
        measureDecisionMillis(cluster.host(1), 1);
        time.advanceMillis(random.nextLong(1_000, 2_000));
    }

    private ConsensusHost host(boolean isLeader) {
        return cluster.hosts().stream()
                .filter(host -> Objects.requireNonNull(host.node()).isLeading() == isLeader)
                .findFirst()
                .orElseThrow();
    }

    /**
     * Proposes {@code count} entries at once, and returns the milliseconds until all are decided.
     */
    private double measureDecisionMillis(ConsensusHost host, int count) {
        long startNanos = time.nanos();
        decidedCount = 0;
        for (int i = 0; i < count; i++) {
            host.propose(
                    node ->
                            new Entry.Command(
                                    node.newProposalId(), Bytes.ofText("c".repeat(COMMAND_BYTES))),
                    TIMEOUT_NANOS);
        }
        while (decidedCount < count) {
            if (time.nanos() - startNanos > TIMEOUT_NANOS) {
                throw new IllegalStateException("proposals were not decided within the timeout");
            }
            time.advanceNanos(ConsensusScenario.MILLIS);
        }
        // Let the followers finish their syncs, so that the next proposal does not wait for them.
        time.advanceMillis(2 * (SYNC_MILLIS + MESSAGE_MILLIS));
        return (double) (lastDecisionNanos - startNanos) / ConsensusScenario.MILLIS;
    }

    /** Returns the mean cost over many decisions, with the given number of concurrent proposals. */
    public Cost costPerDecision(int concurrency) {
        messages = 0;
        bytes = 0;
        long syncsBefore = syncs();
        double millis = 0;
        for (int i = 0; i < DECISIONS / concurrency; i++) {
            millis += measureDecisionMillis(host(true), concurrency);
        }
        double count = DECISIONS - DECISIONS % concurrency;
        return new Cost(
                messages / count, bytes / count, (syncs() - syncsBefore) / count, millis / count);
    }

    private long syncs() {
        return cluster.hosts().stream().mapToLong(ConsensusHost::syncCount).sum();
    }

    /** The time from the leader's crash until an entry proposed at that moment is decided. */
    public double failoverMillis() {
        ConsensusHost survivor = host(false);
        host(true).crash();
        return measureDecisionMillis(survivor, 1);
    }

    /**
     * Estimates the encoded size in the same way for all protocols, since Raft and ZAB have no wire
     * format. Numbers are varints, and each type tag, flag and length takes one byte.
     */
    private static long sizeOf(@Nullable Object value) {
        return switch (value) {
            case null -> 1;
            case Boolean _ -> 1;
            case Long number -> Math.ceilDiv(Long.SIZE - Long.numberOfLeadingZeros(number | 1), 7);
            case String text -> 1L + text.length();
            case Bytes payload -> 1L + payload.size();
            case Collection<?> elements -> 1 + elements.stream().mapToLong(LogCosts::sizeOf).sum();
            case Map<?, ?> map -> sizeOf(map.keySet()) + sizeOf(map.values());
            default ->
                    Stream.of(value.getClass().getRecordComponents())
                            .mapToLong(component -> sizeOf(valueOf(component, value)))
                            .sum();
        };
    }

    private static @Nullable Object valueOf(RecordComponent component, Object record) {
        try {
            return component.getAccessor().invoke(record);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    private final class CostObserver implements ConsensusObserver {
        @Override
        public void onSent(NodeId from, NodeId to, LogMessage message, boolean lost) {
            messages++;
            bytes += 1 + sizeOf(message);
        }

        @Override
        public void onNotification(
                NodeId node, LogNotification notification, RecordingStateMachine stateMachine) {
            if (notification instanceof ProposalOutcome.Decided) {
                decidedCount++;
                lastDecisionNanos = time.nanos();
            }
        }

        @Override
        public void onException(NodeId node, RuntimeException cause) {
            throw cause;
        }
    }
}
