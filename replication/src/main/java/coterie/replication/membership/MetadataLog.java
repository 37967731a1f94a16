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
    private static final int RESTING_TICKS = 5;

    /** A leader that nobody has confirmed for so many ticks has missed a heartbeat's answer. */
    private static final int DOUBT_TICKS = 20;

    /**
     * The most inputs of which the consequences wait for the disk. Beyond them time stands still
     * for the protocol, messages are lost, as they may be, and proposals are rejected.
     */
    static final int MAX_WAITING = 1_024;

    private final ConsensusProtocol keeping;
    private final Environment environment;
    private final StateStore store;
    private final MetadataLogListener listener;
    private final List<Consumer<ClusterMetadata>> followers = new ArrayList<>();
    private final List<Consumer<LogNotification.LeadershipConfirmed>> confirmed = new ArrayList<>();
    private final MetadataStateMachine agreed;
    private final ReplicatedLog log;
    private final Ticker ticker;
    private final TreeMap<ProposalId, Asked> asked = new TreeMap<>();
    private final Deque<Runnable> waiting = new ArrayDeque<>();
    private LogState disk;
    private boolean isUnsaved;
    private boolean isSettling;
    private long confirmedNanos;
    private volatile MetadataLogView view = MetadataLogView.NOBODY;
    private volatile @Nullable ClusterMetadata published;

    /** The listener of a pending proposal, and the timer that ends its wait if the disk hangs. */
    private record Asked(Consumer<ProposalResult> listener, Environment.Timer deadline) {}

    /**
     * @param self this node
     * @param found what the store holds
     * @param store where it is to be kept
     */
    public MetadataLog(
            NodeId self,
            LogState found,
            StateStore store,
            Environment environment,
            MetadataLogListener listener) {
        this(ConsensusProtocol.PAXOS, self, found, store, environment, listener);
    }

    /** The same over any protocol. */
    public MetadataLog(
            ConsensusProtocol keeping,
            NodeId self,
            LogState found,
            StateStore store,
            Environment environment,
            MetadataLogListener listener) {
        this.keeping = keeping;
        this.environment = environment;
        this.store = store;
        this.listener = listener;
        this.disk = found;
        this.agreed = new MetadataStateMachine(listener::notUnderstood);
        this.log = keeping.open(self, found, agreed, environment);
        this.published = agreed.state();
        this.ticker =
                new Ticker(
                        environment,
                        log.tickNanos(),
                        RESTING_TICKS * log.tickNanos(),
                        () -> isAtRest(self),
                        this::tick);
    }

    /** Has the follower hear of every state that is agreed on from now on; before the start. */
    public void follow(Consumer<ClusterMetadata> follower) {
        followers.add(follower);
    }

    /**
     * Has the listener hear, as long as this node leads, that a majority of the voters has
     * confirmed that it does; before the start. By then this node goes by all that was chosen
     * before the time that the notice names.
     */
    void whenConfirmed(Consumer<LogNotification.LeadershipConfirmed> listener) {
        confirmed.add(listener);
    }

    /** Begins to take part. */
    public void start() {
        ticker.tick();
    }

    /**
     * A leader whose heartbeat went unanswered has few tries left, and must not be late for one.
     */
    private boolean isAtRest(NodeId self) {
        long nowNanos = environment.nanos();
        boolean isDoubted =
                self.equals(log.leader(nowNanos))
                        && nowNanos - confirmedNanos >= DOUBT_TICKS * log.tickNanos();
        return log.isAtRest(nowNanos) && !isDoubted;
    }

    private void tick() {
        if (hasRoom()) {
            accept(log.tick(environment.nanos()));
        }
        NodeId leader = log.leader(environment.nanos());
        view = new MetadataLogView(leader, log.voters().nodes());
    }

    /** A peer, or this node itself, says something about the log. */
    public void received(NodeId from, LogMessage message) {
        Snapshot brought = message.snapshot();
        boolean makesSense = brought == null || isState(brought.state());
        if (makesSense && hasRoom()) {
            accept(log.receive(from, message, environment.nanos()));
        }
    }

    private boolean hasRoom() {
        return waiting.size() < MAX_WAITING;
    }

    /** How many inputs have consequences that wait for the disk. */
    int waiting() {
        return waiting.size();
    }

    private boolean isState(Bytes bytes) {
        try {
            MetadataCodec.decodeState(bytes.toArray());
            return true;
        } catch (MalformedException e) {
            listener.notUnderstood("a peer's snapshot: " + e.getMessage());
            return false;
        }
    }

    /** The directory is older than what this node has done: see {@link ReplicatedLog#forgot}. */
    public void forgot() {
        accept(log.forgot(environment.nanos()));
    }

    /**
     * Has a command agreed on.
     *
     * @param listener hears once, on the mailbox, how it ended; soon after the time is up at the
     *     latest, even if the disk hangs
     */
    public void propose(Command command, long timeoutNanos, Consumer<ProposalResult> listener) {
        if (!hasRoom()) {
            listener.accept(new ProposalResult.NotAgreed("this node's disk is not responding"));
            return;
        }
        ProposalId id = log.nextId();
        long waitNanos = timeoutNanos + GRACE_TICKS * log.tickNanos();
        Environment.Timer deadline =
                environment.after(waitNanos, () -> answer(id, new ProposalResult.Unknown()));
        asked.put(id, new Asked(listener, deadline));
        Entry entry = new Entry.Command(id, Bytes.copyOf(MetadataCodec.encode(command)));
        accept(log.propose(entry, timeoutNanos, environment.nanos()));
    }

    /** The peer can be asked. It may know who leads, which a node that starts does not. */
    public void connected(NodeId peer) {
        if (view.leader() == null) {
            catchUp(peer);
        }
    }

    /** The peer is said to know more than this node: asks it, unless an answer is awaited. */
    public void catchUp(NodeId peer) {
        if (hasRoom()) {
            accept(log.catchUp(peer, environment.nanos()));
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
        return published;
    }

    /** The first slot that this node has not learned. */
    LogSlot next() {
        return log.next();
    }

    /** Whose votes count in that slot. */
    Voters voters() {
        return log.voters();
    }

    /** A member's incarnation, or {@link Voters#UNKNOWN}. */
    long incarnationOf(NodeId member) {
        return log.incarnationOf(member);
    }

    /** If this node leads, it will soon hear so of a time from now on. */
    void confirm() {
        if (hasRoom()) {
            accept(log.confirm(environment.nanos()));
        }
    }

    /** Has other voters agreed on; whoever wants to know looks at those who vote then. */
    void proposeVoters(Voters after, long timeoutNanos) {
        if (hasRoom()) {
            Entry entry = new Entry.ChangeVoters(log.nextId(), log.voters(), after);
            accept(log.propose(entry, timeoutNanos, environment.nanos()));
        }
    }

    /** See {@link ClusterChanges#allSupport}. From any thread. */
    public boolean allSupport(ClusterVersion version, List<NodeId> dead) {
        ClusterMetadata state = published;
        return (state != null && state.supports(version)) || listener.allSupport(version, dead);
    }

    /** Who agrees. From any thread. */
    public MetadataLogView view() {
        return view;
    }

    private void accept(Effects effects) {
        ticker.stir();
        if (effects.isEmpty()) {
            return;
        }
        for (LogState.Write write : effects.persist()) {
            disk = disk.with(write);
            isUnsaved = true;
        }
        ClusterMetadata state = agreed.state();
        onceDurable(() -> carryOut(effects.then(), state));
    }

    /** Runs the task once all that this node was to store until now is durable. */
    public void onceDurable(Runnable task) {
        waiting.add(task);
        if (!isSettling) {
            isSettling = true;
            settle();
        }
    }

    /** Saves what is to be saved, then carries out what waited for that, until nothing waits. */
    private void settle() {
        while (!waiting.isEmpty()) {
            List<Runnable> due = List.copyOf(waiting);
            waiting.clear();
            if (isUnsaved) {
                isUnsaved = false;
                store.save(
                        keeping.encode(disk),
                        () -> {
                            due.forEach(Runnable::run);
                            settle();
                        });
                return;
            }
            due.forEach(Runnable::run);
        }
        isSettling = false;
    }

    /**
     * @param state what was agreed on then
     */
    private void carryOut(Effects.Then then, @Nullable ClusterMetadata state) {
        publish(state);
        Epoch epoch = epoch();
        for (Effects.Send send : then.sends()) {
            environment.send(send.to(), new ConsensusMessage(epoch, send.message()));
        }
        then.events().forEach(listener::happened);
        then.notices().forEach(this::hear);
    }

    private Epoch epoch() {
        ClusterMetadata state = published;
        return state == null ? Epoch.FIRST : state.membership().epoch();
    }

    private void publish(@Nullable ClusterMetadata state) {
        if (state != null && !state.equals(published)) {
            published = state;
            followers.forEach(follower -> follower.accept(state));
            listener.agreed(state);
        }
    }

    private void hear(LogNotification notice) {
        switch (notice) {
            case ProposalOutcome.Decided decided -> answer(decided.id(), decision(decided));
            case ProposalOutcome.Ineffective ineffective ->
                    answer(
                            ineffective.id(),
                            new ProposalResult.NotAgreed("it arrived too late to take effect"));
            case ProposalOutcome.Refused rejection ->
                    answer(rejection.id(), new ProposalResult.NotAgreed(reason(rejection.cause())));
            case ProposalOutcome.Unknown unknown ->
                    answer(unknown.id(), new ProposalResult.Unknown());
            case LogNotification.LeadershipConfirmed leads -> {
                confirmedNanos = leads.sinceNanos();
                confirmed.forEach(listens -> listens.accept(leads));
            }
            case LogNotification.Learned _, LogNotification.Installed _ -> {}
        }
    }

    private static String reason(ProposalOutcome.Cause cause) {
        return switch (cause) {
            case FULL -> "too many changes are pending";
            case NO_LEADER -> "no voter could propose the change";
        };
    }

    /** Who learned of the slot by a snapshot does not know what became of the command there. */
    private ProposalResult decision(ProposalOutcome.Decided decided) {
        ClusterMetadata state = published;
        RingChangeResult.Rejected rejected = agreed.rejection(decided.slot());
        if (state == null || !agreed.hasApplied(decided.slot())) {
            return new ProposalResult.Unknown();
        }
        return rejected != null
                ? new ProposalResult.Rejected(rejected)
                : new ProposalResult.Agreed(state);
    }

    private void answer(ProposalId id, ProposalResult decision) {
        Asked waits = asked.remove(id);
        if (waits != null) {
            waits.deadline().cancel();
            waits.listener().accept(decision);
        }
    }
}
