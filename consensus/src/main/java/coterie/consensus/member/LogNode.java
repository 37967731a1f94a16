package coterie.consensus.member;

import coterie.consensus.Effects;
import coterie.consensus.Entry;
import coterie.consensus.Generation;
import coterie.consensus.LogMessage;
import coterie.consensus.LogNotification;
import coterie.consensus.LogSlot;
import coterie.consensus.ProposalId;
import coterie.consensus.ReplicatedLog;
import coterie.consensus.Snapshot;
import coterie.consensus.StateMachine;
import coterie.consensus.Voters;
import coterie.consensus.member.MemberMessage.CatchUp;
import coterie.consensus.member.MemberMessage.Install;
import coterie.consensus.member.MemberMessage.Superseded;
import coterie.ring.NodeId;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The implementation of {@link ReplicatedLog} for one member, with a pluggable consensus protocol.
 *
 * <p>It isolates generations, and the incarnations of this node's acceptor, from each other. It
 * delegates everything else to the {@link Participant}.
 */
public final class LogNode implements ReplicatedLog {

    /** The number of ticks in each retry interval. */
    private static final int TICKS_PER_RETRY = 4;

    private final Voter.Protocol protocol;
    private final NodeId self;
    private final StateMachine stateMachine;
    private final LogSettings settings;
    private final RandomGenerator random;
    private Participant participant;
    private long incarnation;
    private boolean mayHaveLostVotes;

    /**
     * Creates the node, and replays the stored log into the state machine.
     *
     * @param state the state read from disk, or a new state that has already been persisted
     * @param stateMachine receives the log's snapshot and entries immediately, unless the node is
     *     still joining
     */
    public LogNode(
            Voter.Protocol protocol,
            NodeId self,
            DurableState state,
            StateMachine stateMachine,
            LogSettings settings,
            RandomGenerator random,
            long nowNanos) {
        this.protocol = protocol;
        this.self = self;
        this.stateMachine = stateMachine;
        this.settings = settings;
        this.random = random;
        this.incarnation = state.incarnation();
        this.participant =
                new Participant(protocol, self, state, stateMachine, settings, random, nowNanos);
    }

    @Override
    public Effects receive(NodeId from, LogMessage message, long nowNanos) {
        EffectsBuilder effects = new EffectsBuilder(nowNanos);
        receive(from, message, effects);
        return finishInput(effects);
    }

    private void receive(NodeId from, LogMessage message, EffectsBuilder effects) {
        int generationOrder = message.generation().compareTo(generation());
        if (generationOrder == 0 && !isJoining()) {
            participant.receive(from, message, effects);
        } else {
            if (!isJoining() && !message.generation().equals(Generation.NONE)) {
                effects.recordEvent(LogEvent.OTHER_GENERATION);
            }
            if (generationOrder > 0) {
                onNewerGeneration(from, message, effects);
            } else if (generationOrder < 0) {
                onOlderGeneration(from, message, effects);
            }
        }
    }

    /** Requests the newer generation's snapshot, and adopts it when it arrives. */
    private void onNewerGeneration(NodeId from, LogMessage message, EffectsBuilder effects) {
        if (message instanceof Install install && participant.learner().isCatchingUpFrom(from)) {
            adoptGeneration(from, install, effects);
        } else {
            participant.learner().catchUp(from, effects);
        }
    }

    private void onOlderGeneration(NodeId from, LogMessage message, EffectsBuilder effects) {
        LogMessage reply =
                message instanceof CatchUp
                        ? new Install(snapshotFor(message.generation()))
                        : new Superseded(generation());
        effects.send(from, reply);
    }

    /**
     * A member replaces its state with the snapshot, and serves from it. The stored one would take
     * it back to before entries that it has applied. A joining node has applied none.
     */
    private Snapshot snapshotFor(Generation older) {
        return older.equals(Generation.NONE) ? participant.log().snapshot() : snapshot();
    }

    /** Restarts from the snapshot. Promises and votes from the old generation do not carry over. */
    private void adoptGeneration(NodeId from, Install install, EffectsBuilder effects) {
        if (!isJoining()) {
            effects.recordEvent(LogEvent.GENERATION_ADOPTED);
            incarnation = DurableState.newIncarnation(random);
        }
        restart(install.snapshot(), effects);
        participant.learner().catchUp(from, effects);
    }

    private void restart(Snapshot snapshot, EffectsBuilder effects) {
        DurableState state = DurableState.fresh(snapshot, incarnation);
        participant.proposals().abandonAll(effects);
        participant =
                new Participant(
                        protocol, self, state, stateMachine, settings, random, effects.nowNanos());
        effects.persist(new StateWrite.StateReplaced(state));
        effects.addNotification(
                new LogNotification.SnapshotInstalled(snapshot.generation(), snapshot.slot()));
    }

    @Override
    public Effects onRollbackDetected(long nowNanos) {
        mayHaveLostVotes = true;
        return finishInput(new EffectsBuilder(nowNanos));
    }

    /**
     * Builds the effects, after restarting under a new incarnation if votes may have been lost. A
     * sole voter defers the restart: no other voter could admit it, and it has made no promises to
     * other nodes. Its list of voters may be outdated, though, so the check is repeated after every
     * input.
     */
    private Effects finishInput(EffectsBuilder effects) {
        if (mayHaveLostVotes && !voters().without(self).nodes().isEmpty()) {
            mayHaveLostVotes = false;
            incarnation = DurableState.newIncarnation(random);
            restart(snapshot(), effects);
            // The leader must not make the previous incarnation a voter.
            effects.send(
                    voters().without(self).nodes(),
                    new CatchUp(generation(), nextSlot(), incarnation));
        }
        return effects.build();
    }

    @Override
    public long tickIntervalNanos() {
        return settings.retryNanos() / TICKS_PER_RETRY;
    }

    @Override
    public boolean isIdle(long nowNanos) {
        return !isJoining() && participant.isIdle(nowNanos);
    }

    @Override
    public Effects tick(long nowNanos) {
        EffectsBuilder effects = new EffectsBuilder(nowNanos);
        if (isJoining()) {
            participant.proposals().tick(effects);
            participant.learner().tick(null, effects);
        } else {
            participant.tick(effects);
        }
        return finishInput(effects);
    }

    @Override
    public void expireElectionTimeout(long nowNanos) {
        participant.electionTimer().expire(nowNanos);
    }

    @Override
    public void setCampaignDelay(long delayNanos) {
        participant.electionTimer().setDelay(delayNanos);
    }

    @Override
    public ProposalId newProposalId() {
        return participant.newProposalId();
    }

    @Override
    public Effects propose(Entry entry, long timeoutNanos, long nowNanos) {
        EffectsBuilder effects = new EffectsBuilder(nowNanos);
        participant.propose(entry, nowNanos + timeoutNanos, effects);
        return finishInput(effects);
    }

    @Override
    public Effects confirmLeadership(long nowNanos) {
        EffectsBuilder effects = new EffectsBuilder(nowNanos);
        voter().confirmLeadership(effects);
        return finishInput(effects);
    }

    @Override
    public Effects catchUp(NodeId peer, long nowNanos) {
        EffectsBuilder effects = new EffectsBuilder(nowNanos);
        participant.learner().catchUp(peer, effects);
        return finishInput(effects);
    }

    @Override
    public Snapshot snapshot() {
        if (isJoining()) {
            throw new IllegalStateException("this node has not received the log yet");
        }
        return participant.learner().snapshot();
    }

    /** Whether this node has not received the log yet. */
    public boolean isJoining() {
        return generation().equals(Generation.NONE);
    }

    public Generation generation() {
        return participant.generation();
    }

    @Override
    public LogSlot nextSlot() {
        return participant.log().nextSlot();
    }

    @Override
    public Voters voters() {
        return participant.log().voters();
    }

    @Override
    public boolean canVote() {
        return participant.canVote();
    }

    @Override
    public @Nullable NodeId leader(long nowNanos) {
        return participant.leader(nowNanos);
    }

    /** Whether this node believes that it is the leader. */
    public boolean isLeading() {
        return voter().isLeading();
    }

    /**
     * Returns the current voter, which is replaced whenever the generation or incarnation changes.
     */
    public Voter voter() {
        return participant.voter();
    }

    @Override
    public long incarnationOf(NodeId member) {
        return participant.incarnationOf(member);
    }

    @Override
    public void onDisconnected(NodeId member) {
        participant.discardIncarnation(member);
    }
}
