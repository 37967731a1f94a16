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

    /** It is told the time so many times while an answer is awaited. */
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
     * Starts, and brings the state machine to where the log ends.
     *
     * @param state what the disk holds, or a new one that has been stored there
     * @param stateMachine given the log's snapshot and entries at once, unless the node has yet to
     *     join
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

    /** The cluster lives on without this node: it asks for what the cluster says now. */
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
                        ? new Install(participant.log().snapshot())
                        : new Superseded(generation());
        effects.send(from, reply);
    }

    /** What its acceptor promised in the old generation means nothing in the new one. */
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
     * Takes another acceptor, if this one may have forgotten what it promised. A voter that is the
     * only one has nobody who could admit another, and has promised nothing to anybody else. But
     * what it knows may be from before the others became voters.
     */
    private Effects finishInput(EffectsBuilder effects) {
        if (mayHaveLostVotes && voters().size() > 1) {
            mayHaveLostVotes = false;
            incarnation = DurableState.newIncarnation(random);
            restart(snapshot(), effects);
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
            throw new IllegalStateException("no log is known yet");
        }
        return participant.learner().snapshot();
    }

    /** Whether it has yet to hear of a log. */
    public boolean isJoining() {
        return generation().equals(Generation.NONE);
    }

    /** Which life of the log it takes part in. */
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

    /** Whether this node leads, as far as it knows. */
    public boolean isLeading() {
        return voter().isLeading();
    }

    /** Its part in deciding; another one with each generation and incarnation. */
    public Voter voter() {
        return participant.voter();
    }

    @Override
    public long incarnationOf(NodeId member) {
        return participant.incarnationOf(member);
    }
}
