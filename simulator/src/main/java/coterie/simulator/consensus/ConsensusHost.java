package coterie.simulator.consensus;

import coterie.consensus.Effects;
import coterie.consensus.Entry;
import coterie.consensus.LogMessage;
import coterie.consensus.LogNotification;
import coterie.consensus.LogState;
import coterie.consensus.Snapshot;
import coterie.consensus.member.DurableState;
import coterie.consensus.member.LogEvent;
import coterie.consensus.member.LogNode;
import coterie.consensus.member.StateWrite;
import coterie.ring.NodeId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A simulated machine with a disk, on which a consensus node can run. It executes effects in order,
 * as {@link Effects} requires. A crash leaves a prefix of the writes in progress on the disk.
 */
final class ConsensusHost {

    private static final long TICK_NANOS = 75 * ConsensusScenario.MILLIS;

    private final NodeId self;
    private final boolean initialMember;
    private final ConsensusCluster cluster;
    private final SplittableRandom random;
    private final ConsensusObserver witness;
    private final ConsensusFaultInjector sabotage;
    private final Deque<Effects> waiting = new ArrayDeque<>();
    private long syncNanos = 1;
    private boolean steadySync;
    private @Nullable DurableState disk;
    private @Nullable LogNode node;
    private RecordingStateMachine ledger;
    private int life;
    private long syncs;
    private long pausedUntilNanos;

    ConsensusHost(
            NodeId self,
            boolean initialMember,
            ConsensusCluster cluster,
            SplittableRandom random,
            ConsensusObserver witness) {
        this.self = self;
        this.initialMember = initialMember;
        this.cluster = cluster;
        this.random = random;
        this.witness = witness;
        this.sabotage = new ConsensusFaultInjector(cluster.fault);
        this.ledger = new RecordingStateMachine(cluster.members);
    }

    NodeId self() {
        return self;
    }

    /** How long a write takes, at most or always. */
    void disk(long nanos, boolean steady) {
        syncNanos = nanos;
        steadySync = steady;
    }

    @Nullable DurableState disk() {
        return disk;
    }

    void replaceDisk(DurableState state) {
        disk = state;
    }

    /** The node, while it runs. */
    @Nullable LogNode node() {
        return node;
    }

    boolean isUp() {
        return node != null;
    }

    long syncs() {
        return syncs;
    }

    RecordingStateMachine ledger() {
        return ledger;
    }

    void start() {
        if (node != null) {
            return;
        }
        witness.happened(self, disk == null ? "starts with an empty disk" : "starts");
        DurableState state = disk;
        if (state == null) {
            long incarnation = DurableState.newIncarnation(random);
            state =
                    DurableState.fresh(
                            initialMember ? cluster.initial : Snapshot.NOTHING, incarnation);
            state = sabotage.born(state);
        }
        state = sabotage.restarted(state);
        disk = state;
        ledger = new RecordingStateMachine(cluster.members);
        pausedUntilNanos = cluster.time.nanos();
        node =
                new LogNode(
                        cluster.protocol,
                        self,
                        state,
                        ledger,
                        cluster.settings,
                        random.split(),
                        cluster.time.nanos());
        int thisLife = ++life;
        cluster.time.later(1 + random.nextLong(TICK_NANOS), () -> tick(thisLife));
    }

    private void tick(int ofLife) {
        if (ofLife == life) {
            whenAwake(() -> {
                if (node != null && node.isJoining()) {
                    NodeId peer = anybodyElse();
                    act(running -> running.catchUp(peer, cluster.time.nanos()));
                }
                act(running -> running.tick(cluster.time.nanos()));
            });
            long delay = Math.max(TICK_NANOS, pausedUntilNanos - cluster.time.nanos());
            cluster.time.later(delay, () -> tick(ofLife));
        }
    }

    private NodeId anybodyElse() {
        List<NodeId> others =
                cluster.members.stream().filter(member -> !member.equals(self)).toList();
        return others.get(random.nextInt(others.size()));
    }

    /** Stands still: whatever comes meanwhile is met when it goes on. */
    void pause(long nanos) {
        witness.happened(self, "stands still");
        pausedUntilNanos = cluster.time.nanos() + nanos;
    }

    private void whenAwake(Runnable task) {
        int ofLife = life;
        if (cluster.time.nanos() >= pausedUntilNanos) {
            task.run();
        } else {
            cluster.time.later(
                    pausedUntilNanos - cluster.time.nanos(),
                    () -> {
                        if (ofLife == life) {
                            whenAwake(task);
                        }
                    });
        }
    }

    /** Stops at once; of what was being written some may be on the disk. */
    void crash() {
        if (node == null) {
            return;
        }
        Effects writing = waiting.peekFirst();
        if (writing != null) {
            int written = random.nextInt(writing.persist().size() + 1);
            writing.persist().subList(0, written).forEach(this::store);
        }
        waiting.clear();
        node = null;
        life++;
        witness.happened(self, "crashes");
    }

    /** Loses its disk; it must not run. */
    void wipe() {
        witness.happened(self, "loses its disk");
        disk = disk == null ? null : sabotage.wiped(disk, cluster.initial);
    }

    void hear(NodeId from, LogMessage message) {
        if (node != null) {
            whenAwake(() -> {
                LogMessage heard = sabotage.heard(message);
                act(running ->
                        sabotage.answering(
                                heard,
                                from,
                                running.incarnationOf(self),
                                running.receive(from, heard, cluster.time.nanos())));
            });
        }
    }

    void propose(Function<LogNode, @Nullable Entry> proposal, long timeoutNanos) {
        LogNode running = node;
        Entry entry = running == null ? null : proposal.apply(running);
        if (entry != null) {
            witness.happened(self, "proposes " + ConsensusFormatter.of(entry));
            act(proposer -> proposer.propose(entry, timeoutNanos, cluster.time.nanos()));
        }
    }

    void confirm() {
        act(running -> running.confirm(cluster.time.nanos()));
    }

    private void act(Function<LogNode, Effects> input) {
        LogNode running = node;
        if (running == null) {
            return;
        }
        boolean led = running.isLeading();
        Effects effects;
        try {
            effects = input.apply(running);
        } catch (RuntimeException impossible) {
            witness.broke(self, impossible);
            crash();
            return;
        }
        for (LogNotification notice : effects.then().notices()) {
            if (led && notice instanceof LogNotification.Learned learned) {
                witness.decided(self, learned);
            }
        }
        if (!effects.isEmpty()) {
            enqueue(effects);
        }
    }

    private void enqueue(Effects effects) {
        if (sabotage.sendsEarly()) {
            carryOut(effects.then());
        }
        waiting.addLast(effects);
        if (waiting.size() == 1) {
            write();
        }
    }

    private void write() {
        while (!waiting.isEmpty() && waiting.getFirst().persist().isEmpty()) {
            Effects.Then then = waiting.removeFirst().then();
            if (!sabotage.sendsEarly()) {
                carryOut(then);
            }
        }
        if (!waiting.isEmpty()) {
            int ofLife = life;
            long delay = steadySync ? syncNanos : 1 + random.nextLong(syncNanos);
            cluster.time.later(
                    delay,
                    () -> {
                        if (ofLife == life) {
                            Effects written = waiting.removeFirst();
                            written.persist().forEach(this::store);
                            syncs++;
                            if (!sabotage.sendsEarly()) {
                                carryOut(written.then());
                            }
                            write();
                        }
                    });
        }
    }

    private void store(LogState.Write write) {
        DurableState state = disk;
        if (state != null) {
            disk = state.with(write);
            witness.stored(self, (StateWrite) write);
        }
    }

    private void carryOut(Effects.Then then) {
        then.events().forEach(event -> witness.counted(self, (LogEvent) event));
        for (LogNotification notice : then.notices()) {
            witness.noticed(self, sabotage.told(notice), ledger);
        }
        for (Effects.Send send : then.sends()) {
            LogMessage message = sabotage.said(send.message());
            if (send.to().equals(self)) {
                int ofLife = life;
                cluster.time.later(
                        0,
                        () -> {
                            if (ofLife == life) {
                                hear(self, message);
                            }
                        });
            } else {
                cluster.send(self, send.to(), message);
            }
        }
    }
}
