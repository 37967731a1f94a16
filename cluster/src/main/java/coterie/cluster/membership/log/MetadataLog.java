package coterie.cluster.membership.log;

import coterie.cluster.environment.Environment;
import coterie.cluster.environment.StateStore;
import coterie.cluster.message.ConsensusMessage;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.MetadataCodec;
import coterie.cluster.migration.StoredMetadata;
import coterie.cluster.status.Health;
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
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.RingChangeResult;
import coterie.storage.binary.MalformedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs this node's replica of the metadata log. It feeds time and messages to a {@link
 * ReplicatedLog}, and executes the resulting effects.
 *
 * <p>As {@link Effects} requires, messages and notifications wait until all earlier state is
 * durable. While the disk hangs, the node casts no votes and uses no new metadata, but still
 * follows the log in memory, so that it knows where to renew its lease.
 *
 * <p>Runs on the mailbox of the node's first shard.
 */
public final class MetadataLog {

    /** A proposal is abandoned this many ticks after the log should have reported its outcome. */
    private static final int GRACE_TICKS = 4;

    /** An idle log is ticked only once in this many tick intervals. */
    private static final int IDLE_TICKS = 5;

    /** A leader that has not been confirmed for this many ticks has missed a heartbeat reply. */
    private static final int MISSED_HEARTBEAT_TICKS = 20;

    /**
     * The maximum number of inputs whose effects wait for the disk. Beyond it, ticks are skipped,
     * messages are dropped (which the protocol tolerates), and proposals are rejected.
     */
    public static final int MAX_AWAITING_DISK = 1_024;

    /** A save that takes longer has stalled. */
    private static final long STALLED_SAVE_NANOS = 1_000_000_000L;

    /** After a save has taken this long, a proposal is rejected instead of left to time out. */
    private static final long HUNG_SAVE_NANOS = 5_000_000_000L;

    private static final long MIGRATION_POLL_NANOS = 20_000_000L;

    private final Environment environment;
    private final SaveQueue saves;
    private final MetadataLogListener listener;
    private final List<Consumer<ClusterMetadata>> metadataListeners = new ArrayList<>();
    private final List<Consumer<LogNotification.LeadershipConfirmed>> leadershipListeners =
            new ArrayList<>();
    private final MetadataStateMachine stateMachine;
    private final ReplicatedLog log;
    private final Ticker ticker;
    private final TreeMap<ProposalId, PendingProposal> pendingProposals = new TreeMap<>();
    private Candidacy candidacy;
    private Runnable leaderListener = () -> {};
    private long confirmedNanos;
    private volatile @Nullable ClusterMetadata unstorableMetadata;
    private volatile boolean hasStoppedLearning;
    private volatile MetadataLogView view = new MetadataLogView(null, List.of());
    private volatile @Nullable ClusterMetadata publishedMetadata;

    /** The listener of a pending proposal, and the timer that ends its wait if the disk hangs. */
    private record PendingProposal(Consumer<ProposalResult> listener, Environment.Timer deadline) {}

    /**
     * Creates a log that uses Paxos.
     *
     * @param storedState the state that was loaded from {@code store}
     */
    public MetadataLog(
            NodeId self,
            LogState storedState,
            StateStore store,
            Environment environment,
            MetadataLogListener listener) {
        this(ConsensusProtocol.PAXOS, self, storedState, store, environment, listener);
    }

    /** Creates a log that uses the given protocol. */
    public MetadataLog(
            ConsensusProtocol protocol,
            NodeId self,
            LogState storedState,
            StateStore store,
            Environment environment,
            MetadataLogListener listener) {
        this.environment = environment;
        this.saves = new SaveQueue(protocol, storedState, store, environment);
        this.listener = listener;
        this.candidacy = new Candidacy(self, _ -> Health.HEALTHY, _ -> true, _ -> false, () -> 0);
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

    /** Registers a listener for newly committed metadata. Call this before {@link #start}. */
    public void addMetadataListener(Consumer<ClusterMetadata> metadataListener) {
        metadataListeners.add(metadataListener);
    }

    /**
     * Registers a listener that is called whenever a majority of the voters confirms this node's
     * leadership. By then this node has applied everything chosen before the confirmation's time.
     * Call this before {@link #start}.
     */
    public void addLeadershipListener(Consumer<LogNotification.LeadershipConfirmed> listener) {
        leadershipListeners.add(listener);
    }

    /** Sets when this node campaigns, and what runs when it learns of a new leader. */
    public void configureElections(Candidacy newCandidacy, Runnable onLeaderChanged) {
        candidacy = newCandidacy;
        leaderListener = onLeaderChanged;
    }

    public void start() {
        ticker.tick();
    }

    /**
     * A leader with an unanswered heartbeat is not idle: it has few retries left, and must send
     * them on time.
     */
    private boolean isIdle(NodeId self) {
        long nowNanos = environment.nanos();
        boolean hasMissedHeartbeat =
                self.equals(log.leader(nowNanos))
                        && nowNanos - confirmedNanos
                                >= MISSED_HEARTBEAT_TICKS * log.tickIntervalNanos();
        return log.isIdle(nowNanos) && !hasMissedHeartbeat;
    }

    /** Runs whatever is due. Besides the timer, a change of a member's health calls this. */
    public void tick() {
        long nowNanos = environment.nanos();
        updateView();
        log.setCampaignDelay(candidacy.campaignDelayNanos(view.voters(), nowNanos));
        if (candidacy.takeTurn(view, nowNanos)) {
            log.expireElectionTimeout(nowNanos);
        }
        if (hasCapacity()) {
            applyEffects(log.tick(nowNanos));
        }
        updateUnstorableMetadata();
        hasStoppedLearning = !hasCapacity();
    }

    /** Whether changes are dropped, because too many wait for the disk. Thread-safe. */
    public boolean hasStoppedLearning() {
        return hasStoppedLearning;
    }

    /** Once set, it lasts until the disk has caught up, so that no revoked token returns. */
    private void updateUnstorableMetadata() {
        if (unstorableMetadata != null || isSaveStalled()) {
            ClusterMetadata learned = stateMachine.state();
            unstorableMetadata = Objects.equals(learned, publishedMetadata) ? null : learned;
        }
    }

    private void updateView() {
        NodeId previousLeader = view.leader();
        NodeId leader = log.leader(environment.nanos());
        view = new MetadataLogView(leader, log.voters().nodes());
        if (leader != null && !leader.equals(previousLeader)) {
            environment.schedule(0, leaderListener);
        }
    }

    private boolean isSaveStalled() {
        return saves.savingNanos() >= STALLED_SAVE_NANOS;
    }

    /**
     * Whether this node knows newer metadata than it uses, because its disk does not store it.
     * Callable from any thread.
     */
    public boolean hasUnstorableMetadata() {
        return unstorableMetadata != null;
    }

    /** That newer metadata, which is committed, or null. Callable from any thread. */
    public @Nullable ClusterMetadata unstorableMetadata() {
        return unstorableMetadata;
    }

    /** Handles a log message from a peer or from this node itself. */
    public void onMessage(NodeId from, LogMessage message) {
        Snapshot snapshot = message.snapshot();
        boolean isValid = snapshot == null || isValidMetadata(snapshot.state());
        if (isValid && hasCapacity()) {
            applyEffects(log.receive(from, message, environment.nanos()));
        }
    }

    /** False while too many inputs wait for the disk. */
    public boolean hasCapacity() {
        return saves.size() < MAX_AWAITING_DISK;
    }

    /** The number of inputs whose effects wait for the disk. */
    int awaitingDiskCount() {
        return saves.size();
    }

    private boolean isValidMetadata(Bytes bytes) {
        try {
            StoredMetadata.decode(bytes.toArray());
            return true;
        } catch (MalformedException e) {
            listener.onUndecodable("a peer's snapshot: " + e.getMessage());
            return false;
        }
    }

    /**
     * Called when the data directory turns out to be an outdated copy; see {@link
     * ReplicatedLog#onRollbackDetected}.
     */
    public void onRollbackDetected() {
        applyEffects(log.onRollbackDetected(environment.nanos()));
    }

    /**
     * Proposes a command.
     *
     * @param listener receives the result once, on the mailbox, and at the latest shortly after the
     *     timeout, even if the disk hangs
     */
    public void propose(Command command, long timeoutNanos, Consumer<ProposalResult> listener) {
        if (!hasCapacity() || saves.savingNanos() >= HUNG_SAVE_NANOS) {
            listener.accept(new ProposalResult.NotCommitted("this node's disk is not responding"));
            return;
        }
        if (needsMigration() && !(command instanceof Command.Upgrade)) {
            proposeAfterMigration(command, timeoutNanos, listener);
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

    private boolean needsMigration() {
        ClusterMetadata state = publishedMetadata;
        return state != null && state.needsMigration();
    }

    /**
     * The operator may still return to the old release. It would skip a command that it does not
     * know, and its metadata would then differ from this node's.
     */
    private void proposeAfterMigration(
            Command command, long timeoutNanos, Consumer<ProposalResult> listener) {
        long remainingNanos = timeoutNanos - MIGRATION_POLL_NANOS;
        if (remainingNanos > 0) {
            environment.schedule(
                    MIGRATION_POLL_NANOS, () -> propose(command, remainingNanos, listener));
        } else {
            listener.accept(new ProposalResult.NotCommitted("the cluster does not serve yet"));
        }
    }

    /**
     * Catches up from a newly connected peer if no leader is known, as after a start. The peer may
     * know the leader.
     */
    public void onConnected(NodeId peer) {
        if (view.leader() == null) {
            catchUp(peer);
        }
    }

    public void onDisconnected(NodeId peer) {
        log.onDisconnected(peer);
    }

    /** Requests missing entries from a peer, unless such a request is already pending. */
    public void catchUp(NodeId peer) {
        if (hasCapacity()) {
            applyEffects(log.catchUp(peer, environment.nanos()));
        }
    }

    /**
     * A snapshot of all entries that this node has learned, from which a joining node can start.
     * Call this on the mailbox.
     */
    public Snapshot snapshot() {
        return log.snapshot();
    }

    /**
     * The metadata after all entries that this node has learned, which may not be durable yet. Call
     * this on the mailbox.
     */
    public ClusterMetadata learnedState() {
        return stateMachine.requireState();
    }

    /** The latest metadata that is durable on this node, or null if there is none. */
    public @Nullable ClusterMetadata state() {
        return publishedMetadata;
    }

    /** The first slot that this node has not learned. */
    public LogSlot nextSlot() {
        return log.nextSlot();
    }

    /** The voters for {@link #nextSlot}. */
    public Voters voters() {
        return log.voters();
    }

    /** A member's incarnation, or {@link Voters#UNKNOWN_INCARNATION}. */
    public long incarnationOf(NodeId member) {
        return log.incarnationOf(member);
    }

    /** If this node is the leader, requests a confirmation of its leadership as of now or later. */
    public void confirmLeadership() {
        if (hasCapacity()) {
            applyEffects(log.confirmLeadership(environment.nanos()));
        }
    }

    /** Proposes a new voter set. There is no callback; {@link #voters} shows the result. */
    public void proposeVoters(Voters newVoters, long timeoutNanos) {
        if (hasCapacity()) {
            Entry entry = new Entry.ChangeVoters(log.newProposalId(), log.voters(), newVoters);
            applyEffects(log.propose(entry, timeoutNanos, environment.nanos()));
        }
    }

    /** See {@code ClusterChanges.mayUpgrade}. Callable from any thread. */
    public boolean mayUpgrade() {
        return listener.mayUpgrade();
    }

    /** See {@link MetadataLogListener#mayMigrate}. */
    public boolean mayMigrate() {
        return listener.mayMigrate();
    }

    /** See {@code ClusterChanges.runsLatestVersion}. Callable from any thread. */
    public boolean runsLatestVersion(NodeId member) {
        return listener.runsLatestVersion(member);
    }

    /** The current leader and voters. Callable from any thread. */
    public MetadataLogView view() {
        return view;
    }

    private void applyEffects(Effects effects) {
        ticker.wakeIfBusy();
        updateView();
        if (effects.isEmpty()) {
            return;
        }
        if (isSaveStalled()) {
            effects.afterPersist().sends().stream()
                    .filter(send -> send.message().isCatchUpRequest())
                    .forEach(this::send);
            // Messages may be lost, and unsent replies to heartbeats must not fill the queue.
            if (saves.size() >= MAX_AWAITING_DISK / 2
                    && effects.writes().isEmpty()
                    && effects.afterPersist().notifications().isEmpty()) {
                return;
            }
        }
        effects.writes().forEach(saves::add);
        ClusterMetadata state = stateMachine.state();
        onceDurable(() -> executeAfterPersist(effects.afterPersist(), state));
    }

    /** Runs the task once all earlier state changes are durable. */
    public void onceDurable(Runnable task) {
        saves.onceDurable(task);
    }

    /**
     * @param state the metadata at the time when the effects were produced
     */
    private void executeAfterPersist(
            Effects.AfterPersist effects, @Nullable ClusterMetadata state) {
        publish(state);
        effects.sends().forEach(this::send);
        effects.events().forEach(listener::recordEvent);
        effects.notifications().forEach(this::onNotification);
    }

    private void send(Effects.Send send) {
        ClusterMetadata state = publishedMetadata;
        Epoch epoch = state == null ? Epoch.FIRST : state.membership().epoch();
        environment.send(send.to(), new ConsensusMessage(epoch, send.message()));
    }

    private void publish(@Nullable ClusterMetadata state) {
        if (state != null && !state.equals(publishedMetadata)) {
            publishedMetadata = state;
            metadataListeners.forEach(metadataListener -> metadataListener.accept(state));
            listener.onMetadataChanged(state);
            updateUnstorableMetadata();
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

    /**
     * A node that learned the slot from a snapshot does not know whether the command was accepted.
     */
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
