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
    private int decided;
    private long decidedNanos;

    /**
     * The cost of one decision: the messages, bytes and syncs of all nodes together, and the
     * latency at the leader.
     */
    public record Cost(double messages, double bytes, double syncs, double millis) {}

    /** A cluster that has a leader, and is at rest. */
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
                        new Counter());
        cluster.network(
                0,
                messageMillis * ConsensusScenario.MILLIS,
                messageMillis * ConsensusScenario.MILLIS);
        for (ConsensusHost host : cluster.hosts()) {
            host.disk(syncMillis * ConsensusScenario.MILLIS, true);
            host.start();
        }
        decide(cluster.host(1), 1);
        time.pass(random.nextLong(1_000, 2_000));
    }

    private ConsensusHost host(boolean leads) {
        return cluster.hosts().stream()
                .filter(host -> Objects.requireNonNull(host.node()).isLeading() == leads)
                .findFirst()
                .orElseThrow();
    }

    /** Proposes so many at once, and returns how long it takes until all are decided. */
    private double decide(ConsensusHost host, int count) {
        long begun = time.nanos();
        decided = 0;
        for (int i = 0; i < count; i++) {
            host.propose(
                    node ->
                            new Entry.Command(
                                    node.nextId(), Bytes.ofText("c".repeat(COMMAND_BYTES))),
                    TIMEOUT_NANOS);
        }
        while (decided < count) {
            if (time.nanos() - begun > TIMEOUT_NANOS) {
                throw new IllegalStateException("nothing is decided");
            }
            time.advance(ConsensusScenario.MILLIS);
        }
        // The followers' disks come to rest, so that the next proposal does not wait for them.
        time.pass(2 * (SYNC_MILLIS + MESSAGE_MILLIS));
        return (double) (decidedNanos - begun) / ConsensusScenario.MILLIS;
    }

    /** The mean of many decisions, so many proposed at once. */
    public Cost ofDecision(int atOnce) {
        messages = 0;
        bytes = 0;
        long before = syncs();
        double millis = 0;
        for (int i = 0; i < DECISIONS / atOnce; i++) {
            millis += decide(host(true), atOnce);
        }
        double count = DECISIONS - DECISIONS % atOnce;
        return new Cost(
                messages / count, bytes / count, (syncs() - before) / count, millis / count);
    }

    private long syncs() {
        return cluster.hosts().stream().mapToLong(ConsensusHost::syncs).sum();
    }

    /** From the leader's death until a proposal of that moment is decided. */
    public double millisWithoutLeader() {
        ConsensusHost survivor = host(false);
        host(true).crash();
        return decide(survivor, 1);
    }

    /**
     * By one rule for all, since Raft and ZAB have no wire format: numbers as varints, and a byte
     * for each kind, flag and length.
     */
    private static long sizeOf(@Nullable Object part) {
        return switch (part) {
            case null -> 1;
            case Boolean _ -> 1;
            case Long number -> Math.ceilDiv(Long.SIZE - Long.numberOfLeadingZeros(number | 1), 7);
            case String text -> 1L + text.length();
            case Bytes some -> 1L + some.size();
            case Collection<?> all -> 1 + all.stream().mapToLong(LogCosts::sizeOf).sum();
            case Map<?, ?> map -> sizeOf(map.keySet()) + sizeOf(map.values());
            default ->
                    Stream.of(part.getClass().getRecordComponents())
                            .mapToLong(component -> sizeOf(valueOf(component, part)))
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

    private final class Counter implements ConsensusObserver {
        @Override
        public void sent(NodeId from, NodeId to, LogMessage message, boolean lost) {
            messages++;
            bytes += 1 + sizeOf(message);
        }

        @Override
        public void noticed(NodeId node, LogNotification notice, RecordingStateMachine ledger) {
            if (notice instanceof ProposalOutcome.Decided) {
                decided++;
                decidedNanos = time.nanos();
            }
        }

        @Override
        public void broke(NodeId node, RuntimeException why) {
            throw why;
        }
    }
}
