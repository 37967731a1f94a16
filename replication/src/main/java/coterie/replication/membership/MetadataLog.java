package coterie.replication.membership;

import coterie.consensus.Bytes;
import coterie.consensus.Effects;
import coterie.consensus.Entry;
import coterie.consensus.LogMessage;
import coterie.consensus.LogNotification;
import coterie.consensus.LogSlot;
import coterie.consensus.LogState;
import coterie.consensus.ProposalId;
import coterie.consensus.ProposalOutcome;
import coterie.consensus.ReplicatedLog;
import coterie.consensus.Snapshot;
import coterie.consensus.Voters;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.metadata.Command;
import coterie.replication.membership.metadata.MetadataCodec;
import coterie.replication.shard.Environment;
import coterie.replication.shard.StateStore;
import coterie.replication.transport.message.ConsensusMessage;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.RingChangeResult;
import coterie.storage.binary.MalformedException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs this node's replica of the metadata log. It feeds time and messages to a {@link
 * ReplicatedLog}, and executes the resulting effects.
 *
 * <p>As {@link Effects} requires, messages and notifications wait until all earlier state is
 * durable. One save is in progress at a time. The changes made meanwhile are batched into the next.
 *
 * <p>Runs on the mailbox of the node's first shard.
 */
public final class MetadataLog {

    /** A proposal is given up so many ticks after the log should have told how it ended. */
    private static final int GRACE_TICKS = 4;

    /** Of so many ticks a log that is at rest gets one. */
    private static final int IDLE_TICKS = 5;

    /** A leader that nobody has confirmed for so many ticks has missed a heartbeat's answer. */
    private static final int MISSED_HEARTBEAT_TICKS = 20;

    /**
     * The most inputs of which the consequences wait for the disk. Beyond them time stands still
     * for the protocol, messages are lost, as they may be, and proposals are rejected.
     */
    static final int MAX_AWAITING_DISK = 1_024;

    private final ConsensusProtocol protocol;
    private final Environment environment;
    private final StateStore store;
    private final MetadataLogListener listener;
    private final List<Consumer<ClusterMetadata>> metadataListeners = new ArrayList<>();
    private final List<Consumer<LogNotification.LeadershipConfirmed>> leadershipListeners =
            new ArrayList<>();
    private final MetadataStateMachine stateMachine;
    private final ReplicatedLog log;
    private final Ticker ticker;
    private final TreeMap<ProposalId, PendingProposal> pendingProposals = new TreeMap<>();
    private final Deque<Runnable> awaitingDisk = new ArrayDeque<>();
    private LogState logState;
    private boolean hasUnsavedChanges;
    private boolean isSaving;
    private long confirmedNanos;
    private volatile MetadataLogView view = MetadataLogView.EMPTY;
    private volatile @Nullable ClusterMetadata publishedMetadata;

    /** The listener of a pending proposal, and the timer that ends its wait if the disk hangs. */
    private record PendingProposal(Consumer<ProposalResult> listener, Environment.Timer deadline) {}

    /**
     * @param self this node
     * @param storedState what the store holds
     * @param store where it is to be kept
     */
    public MetadataLog(
            NodeId self,
            LogState storedState,
            StateStore store,
            Environment environment,
            MetadataLogListener listener) {
        this(ConsensusProtocol.PAXOS, self, storedState, store, environment, listener);
    }

    /** The same over any protocol. */
    public MetadataLog(
            ConsensusProtocol protocol,
            NodeId self,
            LogState storedState,
            StateStore store,
            Environment environment,
            MetadataLogListener listener) {
        this.protocol = protocol;
        this.environment = environment;
        this.store = store;
        this.listener = listener;
        this.logState = storedState;
        this.stateMachine = new MetadataStateMachine(listener::onUndecodable);
        this.log = protocol.open(self, storedState, stateMachine, environment);
        this.publishedMetadata = stateMachine.state();
        this.ticker =
                new Ticker(
                        environment,
                        log.tickIntervalNanos(),
                        IDLE_TICKS * log.tickIntervalNanos(),
                        () -> isIdle(self),
                        this::tick);
    }

    /** Has the follower hear of every state that is agreed on from now on; before the start. */
    public void addMetadataListener(Consumer<ClusterMetadata> metadataListener) {
        metadataListeners.add(metadataListener);
    }

    /**
     * Has the listener hear, as long as this node leads, that a majority of the voters has
     * confirmed that it does; before the start. By then this node goes by all that was chosen
     * before the time that the notice names.
     */
    void addLeadershipListener(Consumer<LogNotification.LeadershipConfirmed> listener) {
        leadershipListeners.add(listener);
    }

    /** Begins to take part. */
    public void start() {
        ticker.tick();
    }

    /**
     * A leader whose heartbeat went unanswered has few tries left, and must not be late for one.
     */
    private boolean isIdle(NodeId self) {
        long nowNanos = environment.nanos();
        boolean hasMissedHeartbeat =
                self.equals(log.leader(nowNanos))
                        && nowNanos - confirmedNanos
                                >= MISSED_HEARTBEAT_TICKS * log.tickIntervalNanos();
        return log.isIdle(nowNanos) && !hasMissedHeartbeat;
    }

    private void tick() {
        if (hasCapacity()) {
            applyEffects(log.tick(environment.nanos()));
        }
        NodeId leader = log.leader(environment.nanos());
        view = new MetadataLogView(leader, log.voters().nodes());
    }

    /** A peer, or this node itself, says something about the log. */
    public void onMessage(NodeId from, LogMessage message) {
        Snapshot snapshot = message.snapshot();
        boolean isValid = snapshot == null || isValidMetadata(snapshot.state());
        if (isValid && hasCapacity()) {
            applyEffects(log.receive(from, message, environment.nanos()));
        }
    }

    private boolean hasCapacity() {
        return awaitingDisk.size() < MAX_AWAITING_DISK;
    }

    /** How many inputs have consequences that wait for the disk. */
    int awaitingDiskCount() {
        return awaitingDisk.size();
    }

    private boolean isValidMetadata(Bytes bytes) {
        try {
            MetadataCodec.decodeState(bytes.toArray());
            return true;
        } catch (MalformedException e) {
            listener.onUndecodable("a peer's snapshot: " + e.getMessage());
            return false;
        }
    }

    /**
     * The directory is older than what this node has done: see {@link
     * ReplicatedLog#onRollbackDetected}.
     */
    public void onRollbackDetected() {
        applyEffects(log.onRollbackDetected(environment.nanos()));
    }

    /**
     * Has a command agreed on.
     *
     * @param listener hears once, on the mailbox, how it ended; soon after the time is up at the
     *     latest, even if the disk hangs
     */
    public void propose(Command command, long timeoutNanos, Consumer<ProposalResult> listener) {
        if (!hasCapacity()) {
            listener.accept(new ProposalResult.NotCommitted("this node's disk is not responding"));
            return;
        }
        ProposalId id = log.newProposalId();
        long waitNanos = timeoutNanos + GRACE_TICKS * log.tickIntervalNanos();
        Environment.Timer deadline =
                environment.schedule(
                        waitNanos, () -> completeProposal(id, new ProposalResult.Unknown()));
        pendingProposals.put(id, new PendingProposal(listener, deadline));
        Entry entry = new Entry.Command(id, Bytes.copyOf(MetadataCodec.encode(command)));
        applyEffects(log.propose(entry, timeoutNanos, environment.nanos()));
    }

    /** The peer can be asked. It may know who leads, which a node that starts does not. */
    public void onConnected(NodeId peer) {
        if (view.leader() == null) {
            catchUp(peer);
        }
    }

    /** The peer is said to know more than this node: asks it, unless an answer is awaited. */
    public void catchUp(NodeId peer) {
        if (hasCapacity()) {
            applyEffects(log.catchUp(peer, environment.nanos()));
        }
    }

    /**
     * All that is agreed on, as far as this node has heard, for one who is to begin with that; on
     * the mailbox.
     */
    public Snapshot snapshot() {
        return log.snapshot();
    }

    /** What is agreed on, as far as this node's disk has it, or null if that is nothing. */
    public @Nullable ClusterMetadata state() {
        return publishedMetadata;
    }

    /** The first slot that this node has not learned. */
    LogSlot nextSlot() {
        return log.nextSlot();
    }

    /** Whose votes count in that slot. */
    Voters voters() {
        return log.voters();
    }

    /** A member's incarnation, or {@link Voters#UNKNOWN_INCARNATION}. */
    long incarnationOf(NodeId member) {
        return log.incarnationOf(member);
    }

    /** If this node leads, it will soon hear so of a time from now on. */
    void confirmLeadership() {
        if (hasCapacity()) {
            applyEffects(log.confirmLeadership(environment.nanos()));
        }
    }

    /** Has other voters agreed on; whoever wants to know looks at those who vote then. */
    void proposeVoters(Voters newVoters, long timeoutNanos) {
        if (hasCapacity()) {
            Entry entry = new Entry.ChangeVoters(log.newProposalId(), log.voters(), newVoters);
            applyEffects(log.propose(entry, timeoutNanos, environment.nanos()));
        }
    }

    /** See {@link ClusterChanges#allSupport}. From any thread. */
    public boolean allSupport(ClusterVersion version, List<NodeId> deadMembers) {
        ClusterMetadata state = publishedMetadata;
        return (state != null && state.supports(version))
                || listener.allSupport(version, deadMembers);
    }

    /** Who agrees. From any thread. */
    public MetadataLogView view() {
        return view;
    }

    private void applyEffects(Effects effects) {
        ticker.wakeIfBusy();
        if (effects.isEmpty()) {
            return;
        }
        for (LogState.Write write : effects.writes()) {
            logState = logState.with(write);
            hasUnsavedChanges = true;
        }
        ClusterMetadata state = stateMachine.state();
        onceDurable(() -> executeAfterPersist(effects.afterPersist(), state));
    }

    /** Runs the task once all that this node was to store until now is durable. */
    public void onceDurable(Runnable task) {
        awaitingDisk.add(task);
        if (!isSaving) {
            isSaving = true;
            saveAndRunTasks();
        }
    }

    /** Saves what is to be saved, then carries out what waited for that, until nothing waits. */
    private void saveAndRunTasks() {
        while (!awaitingDisk.isEmpty()) {
            List<Runnable> batch = List.copyOf(awaitingDisk);
            awaitingDisk.clear();
            if (hasUnsavedChanges) {
                hasUnsavedChanges = false;
                store.save(
                        protocol.encode(logState),
                        () -> {
                            batch.forEach(Runnable::run);
                            saveAndRunTasks();
                        });
                return;
            }
            batch.forEach(Runnable::run);
        }
        isSaving = false;
    }

    /**
     * @param state what was agreed on then
     */
    private void executeAfterPersist(
            Effects.AfterPersist effects, @Nullable ClusterMetadata state) {
        publish(state);
        Epoch epoch = epoch();
        for (Effects.Send send : effects.sends()) {
            environment.send(send.to(), new ConsensusMessage(epoch, send.message()));
        }
        effects.events().forEach(listener::recordEvent);
        effects.notifications().forEach(this::onNotification);
    }

    private Epoch epoch() {
        ClusterMetadata state = publishedMetadata;
        return state == null ? Epoch.FIRST : state.membership().epoch();
    }

    private void publish(@Nullable ClusterMetadata state) {
        if (state != null && !state.equals(publishedMetadata)) {
            publishedMetadata = state;
            metadataListeners.forEach(metadataListener -> metadataListener.accept(state));
            listener.onMetadataChanged(state);
        }
    }

    private void onNotification(LogNotification notification) {
        switch (notification) {
            case ProposalOutcome.Decided decided ->
                    completeProposal(decided.id(), resultOf(decided));
            case ProposalOutcome.Ineffective ineffective ->
                    completeProposal(
                            ineffective.id(),
                            new ProposalResult.NotCommitted("it arrived too late to take effect"));
            case ProposalOutcome.Rejected rejection ->
                    completeProposal(
                            rejection.id(),
                            new ProposalResult.NotCommitted(reason(rejection.cause())));
            case ProposalOutcome.Unknown unknown ->
                    completeProposal(unknown.id(), new ProposalResult.Unknown());
            case LogNotification.LeadershipConfirmed confirmation -> {
                confirmedNanos = confirmation.sinceNanos();
                leadershipListeners.forEach(
                        leadershipListener -> leadershipListener.accept(confirmation));
            }
            case LogNotification.Learned _, LogNotification.SnapshotInstalled _ -> {}
        }
    }

    private static String reason(ProposalOutcome.Cause cause) {
        return switch (cause) {
            case FULL -> "too many changes are pending";
            case NO_LEADER -> "no voter could propose the change";
        };
    }

    /** Who learned of the slot by a snapshot does not know what became of the command there. */
    private ProposalResult resultOf(ProposalOutcome.Decided decided) {
        ClusterMetadata state = publishedMetadata;
        RingChangeResult.Rejected rejected = stateMachine.rejection(decided.slot());
        if (state == null || !stateMachine.hasApplied(decided.slot())) {
            return new ProposalResult.Unknown();
        }
        return rejected != null
                ? new ProposalResult.Rejected(rejected)
                : new ProposalResult.Committed(state);
    }

    private void completeProposal(ProposalId id, ProposalResult result) {
        PendingProposal proposal = pendingProposals.remove(id);
        if (proposal != null) {
            proposal.deadline().cancel();
            proposal.listener().accept(result);
        }
    }
}
