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
    private final ConsensusObserver observer;
    private final ConsensusFaultInjector faults;
    private final Deque<Effects> pendingEffects = new ArrayDeque<>();
    private long syncNanos = 1;
    private boolean constantSyncTime;
    private @Nullable DurableState disk;
    private @Nullable LogNode node;
    private RecordingStateMachine stateMachine;
    private int runId;
    private long syncCount;
    private long pausedUntilNanos;

    ConsensusHost(
            NodeId self,
            boolean initialMember,
            ConsensusCluster cluster,
            SplittableRandom random,
            ConsensusObserver observer) {
        this.self = self;
        this.initialMember = initialMember;
        this.cluster = cluster;
        this.random = random;
        this.observer = observer;
        this.faults = new ConsensusFaultInjector(cluster.fault);
        this.stateMachine = new RecordingStateMachine(cluster.members);
    }

    NodeId self() {
        return self;
    }

    /**
     * Sets the duration of a disk write, as either a constant or the maximum of a random duration.
     */
    void setSyncTime(long nanos, boolean isConstant) {
        syncNanos = nanos;
        constantSyncTime = isConstant;
    }

    @Nullable DurableState disk() {
        return disk;
    }

    void replaceDisk(DurableState state) {
        disk = state;
    }

    /** The running node, or null if the host is down. */
    @Nullable LogNode node() {
        return node;
    }

    boolean isUp() {
        return node != null;
    }

    long syncCount() {
        return syncCount;
    }

    RecordingStateMachine stateMachine() {
        return stateMachine;
    }

    void start() {
        if (node != null) {
            return;
        }
        observer.onHostAction(self, disk == null ? "starts with an empty disk" : "starts");
        DurableState state = disk;
        if (state == null) {
            long incarnation = DurableState.newIncarnation(random);
            state =
                    DurableState.fresh(
                            initialMember ? cluster.initialSnapshot : Snapshot.EMPTY, incarnation);
            state = faults.alterFreshState(state);
        }
        state = faults.alterRestartState(state);
        disk = state;
        stateMachine = new RecordingStateMachine(cluster.members);
        pausedUntilNanos = cluster.time.nanos();
        node =
                new LogNode(
                        cluster.protocol,
                        self,
                        state,
                        stateMachine,
                        cluster.settings,
                        random.split(),
                        cluster.time.nanos());
        int currentRunId = ++runId;
        cluster.time.schedule(1 + random.nextLong(TICK_NANOS), () -> tick(currentRunId));
    }

    private void tick(int scheduledRunId) {
        if (scheduledRunId == runId) {
            runWhenResumed(() -> {
                if (node != null && node.isJoining()) {
                    NodeId peer = randomPeer();
                    process(logNode -> logNode.catchUp(peer, cluster.time.nanos()));
                }
                process(logNode -> logNode.tick(cluster.time.nanos()));
            });
            long delay = Math.max(TICK_NANOS, pausedUntilNanos - cluster.time.nanos());
            cluster.time.schedule(delay, () -> tick(scheduledRunId));
        }
    }

    private NodeId randomPeer() {
        List<NodeId> others =
                cluster.members.stream().filter(member -> !member.equals(self)).toList();
        return others.get(random.nextInt(others.size()));
    }

    /**
     * Pauses the node. Messages and ticks that arrive in the meantime are handled when it resumes.
     */
    void pause(long nanos) {
        observer.onHostAction(self, "stands still");
        pausedUntilNanos = cluster.time.nanos() + nanos;
    }

    private void runWhenResumed(Runnable task) {
        int scheduledRunId = runId;
        if (cluster.time.nanos() >= pausedUntilNanos) {
            task.run();
        } else {
            cluster.time.schedule(
                    pausedUntilNanos - cluster.time.nanos(),
                    () -> {
                        if (scheduledRunId == runId) {
                            runWhenResumed(task);
                        }
                    });
        }
    }

    /** Stops the node immediately. A random prefix of the writes in progress reaches the disk. */
    void crash() {
        if (node == null) {
            return;
        }
        Effects inProgress = pendingEffects.peekFirst();
        if (inProgress != null) {
            int durableCount = random.nextInt(inProgress.writes().size() + 1);
            inProgress.writes().subList(0, durableCount).forEach(this::store);
        }
        pendingEffects.clear();
        node = null;
        runId++;
        observer.onHostAction(self, "crashes");
    }

    /** Erases the disk. The node must be down. */
    void wipe() {
        observer.onHostAction(self, "loses its disk");
        disk = disk == null ? null : faults.stateAfterWipe(disk, cluster.initialSnapshot);
    }

    void receive(NodeId from, LogMessage message) {
        if (node != null) {
            runWhenResumed(() -> {
                LogMessage incoming = faults.alterIncoming(message);
                process(logNode ->
                        faults.alterReply(
                                incoming,
                                from,
                                logNode.incarnationOf(self),
                                logNode.receive(from, incoming, cluster.time.nanos())));
            });
        }
    }

    void propose(Function<LogNode, @Nullable Entry> proposal, long timeoutNanos) {
        LogNode logNode = node;
        Entry entry = logNode == null ? null : proposal.apply(logNode);
        if (entry != null) {
            observer.onHostAction(self, "proposes " + ConsensusFormatter.of(entry));
            process(proposer -> proposer.propose(entry, timeoutNanos, cluster.time.nanos()));
        }
    }

    void confirmLeadership() {
        process(logNode -> logNode.confirmLeadership(cluster.time.nanos()));
    }

    private void process(Function<LogNode, Effects> input) {
        LogNode logNode = node;
        if (logNode == null) {
            return;
        }
        boolean wasLeading = logNode.isLeading();
        Effects effects;
        try {
            effects = input.apply(logNode);
        } catch (RuntimeException failure) {
            observer.onException(self, failure);
            crash();
            return;
        }
        for (LogNotification notification : effects.afterPersist().notifications()) {
            if (wasLeading && notification instanceof LogNotification.Learned learned) {
                observer.onDecided(self, learned);
            }
        }
        if (!effects.isEmpty()) {
            enqueue(effects);
        }
    }

    private void enqueue(Effects effects) {
        if (faults.sendsBeforePersist()) {
            execute(effects.afterPersist());
        }
        pendingEffects.addLast(effects);
        if (pendingEffects.size() == 1) {
            persistNext();
        }
    }

    private void persistNext() {
        while (!pendingEffects.isEmpty() && pendingEffects.getFirst().writes().isEmpty()) {
            Effects.AfterPersist afterPersist = pendingEffects.removeFirst().afterPersist();
            if (!faults.sendsBeforePersist()) {
                execute(afterPersist);
            }
        }
        if (!pendingEffects.isEmpty()) {
            int scheduledRunId = runId;
            long delay = constantSyncTime ? syncNanos : 1 + random.nextLong(syncNanos);
            cluster.time.schedule(
                    delay,
                    () -> {
                        if (scheduledRunId == runId) {
                            Effects persisted = pendingEffects.removeFirst();
                            persisted.writes().forEach(this::store);
                            syncCount++;
                            if (!faults.sendsBeforePersist()) {
                                execute(persisted.afterPersist());
                            }
                            persistNext();
                        }
                    });
        }
    }

    private void store(LogState.Write write) {
        DurableState state = disk;
        if (state != null) {
            disk = state.with(write);
            observer.onStored(self, (StateWrite) write);
        }
    }

    private void execute(Effects.AfterPersist afterPersist) {
        afterPersist.events().forEach(event -> observer.onEvent(self, (LogEvent) event));
        for (LogNotification notification : afterPersist.notifications()) {
            observer.onNotification(self, faults.alterNotification(notification), stateMachine);
        }
        for (Effects.Send send : afterPersist.sends()) {
            LogMessage message = faults.alterOutgoing(send.message());
            if (send.to().equals(self)) {
                int scheduledRunId = runId;
                cluster.time.schedule(
                        0,
                        () -> {
                            if (scheduledRunId == runId) {
                                receive(self, message);
                            }
                        });
            } else {
                cluster.send(self, send.to(), message);
            }
        }
    }
}
