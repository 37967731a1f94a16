package coterie.benchmarks.micro;

import coterie.cluster.paxos.PaxosLog;
import coterie.consensus.Bytes;
import coterie.consensus.Effects;
import coterie.consensus.Entry;
import coterie.consensus.LogMessage;
import coterie.consensus.LogNotification;
import coterie.consensus.LogSlot;
import coterie.consensus.LogState;
import coterie.consensus.ProposalOutcome;
import coterie.consensus.ReplicatedLog;
import coterie.consensus.Snapshot;
import coterie.consensus.StateMachine;
import coterie.consensus.Voters;
import coterie.ring.NodeId;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures the work of a Paxos leader and its voters to decide one log entry. Disks and network are
 * treated as instantaneous.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class PaxosDecisionBenchmark {
    private static final int COMMAND_BYTES = 256;
    private static final long TICK_NANOS = 50_000_000;

    /** The number of voters. */
    @Param({"3", "5"})
    public int voters;

    private final SortedMap<NodeId, ReplicatedLog> nodes = new TreeMap<>();
    private final Deque<Delivery> pendingMessages = new ArrayDeque<>();
    private final Bytes command = Bytes.copyOf(new byte[COMMAND_BYTES]);
    private NodeId leader = new NodeId("n1");
    private long nowNanos;
    private int decisions;

    private record Delivery(NodeId from, NodeId to, LogMessage message) {}

    /** Called by JMH. */
    public PaxosDecisionBenchmark() {}

    /** Bootstraps the log and runs until a leader is elected. */
    @Setup
    public void elect() {
        List<NodeId> initialMembers =
                IntStream.rangeClosed(1, voters).mapToObj(i -> new NodeId("n" + i)).toList();
        Snapshot initial = Snapshot.initial(Voters.initial(initialMembers), Bytes.EMPTY);
        for (NodeId id : initialMembers) {
            RandomGenerator random = new SplittableRandom(id.hashCode());
            LogState state = PaxosLog.initialState(initial, random);
            nodes.put(
                    id,
                    PaxosLog.open(
                            id, state, new NoOpStateMachine(initialMembers), random, nowNanos));
        }
        NodeId elected = null;
        while (elected == null) {
            nowNanos += TICK_NANOS;
            nodes.forEach((id, node) -> applyEffects(id, node.tick(nowNanos)));
            deliverAll();
            elected = nodes.firstEntry().getValue().leader(nowNanos);
        }
        leader = elected;
    }

    /**
     * Proposes an entry and delivers all resulting messages. Returns the number of decisions so
     * far.
     */
    @Benchmark
    public int decide() {
        ReplicatedLog node = nodes.get(leader);
        if (node == null) {
            throw new IllegalStateException("no leader has been elected");
        }
        int before = decisions;
        Entry entry = new Entry.Command(node.newProposalId(), command);
        applyEffects(leader, node.propose(entry, Long.MAX_VALUE / 2, nowNanos));
        deliverAll();
        if (decisions == before) {
            throw new IllegalStateException("the proposed entry was not chosen");
        }
        return decisions;
    }

    private void deliverAll() {
        for (Delivery next = pendingMessages.poll(); next != null; next = pendingMessages.poll()) {
            ReplicatedLog node = nodes.get(next.to());
            if (node != null) {
                applyEffects(next.to(), node.receive(next.from(), next.message(), nowNanos));
            }
        }
    }

    private void applyEffects(NodeId id, Effects effects) {
        for (LogNotification notification : effects.afterPersist().notifications()) {
            if (notification instanceof ProposalOutcome) {
                decisions++;
            }
        }
        for (Effects.Send send : effects.afterPersist().sends()) {
            pendingMessages.add(new Delivery(id, send.to(), send.message()));
        }
    }

    /** A state machine without state. */
    private record NoOpStateMachine(List<NodeId> nodes) implements StateMachine {
        @Override
        public void apply(LogSlot slot, Bytes command) {}

        @Override
        public Bytes snapshot() {
            return Bytes.EMPTY;
        }

        @Override
        public void restore(Bytes snapshot) {}

        @Override
        public Collection<NodeId> members() {
            return nodes;
        }
    }
}
