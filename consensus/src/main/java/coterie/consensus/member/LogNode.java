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
    private final StateMachine machine;
    private final LogSettings settings;
    private final RandomGenerator random;
    private Participant participant;
    private long incarnation;
    private boolean isForgetful;

    /**
     * Starts, and brings the state machine to where the log ends.
     *
     * @param state what the disk holds, or a new one that has been stored there
     * @param machine given the log's snapshot and entries at once, unless the node has yet to join
     */
    public LogNode(
            Voter.Protocol protocol,
            NodeId self,
            DurableState state,
            StateMachine machine,
            LogSettings settings,
            RandomGenerator random,
            long nowNanos) {
        this.protocol = protocol;
        this.self = self;
        this.machine = machine;
        this.settings = settings;
        this.random = random;
        this.incarnation = state.incarnation();
        this.participant =
                new Participant(protocol, self, state, machine, settings, random, nowNanos);
    }

    @Override
    public Effects receive(NodeId from, LogMessage message, long nowNanos) {
        EffectsBuilder turn = new EffectsBuilder(nowNanos);
        receive(from, message, turn);
        return effects(turn);
    }

    private void receive(NodeId from, LogMessage message, EffectsBuilder turn) {
        int order = message.generation().compareTo(generation());
        if (order == 0 && !isJoining()) {
            participant.receive(from, message, turn);
        } else {
            if (!isJoining() && !message.generation().equals(Generation.NONE)) {
                turn.mark(LogEvent.OTHER_GENERATION);
            }
            if (order > 0) {
                heardNewer(from, message, turn);
            } else if (order < 0) {
                heardOlder(from, message, turn);
            }
        }
    }

    /** The cluster lives on without this node: it asks for what the cluster says now. */
    private void heardNewer(NodeId from, LogMessage message, EffectsBuilder turn) {
        if (message instanceof Install install && participant.learner().hasAsked(from)) {
            follow(from, install, turn);
        } else {
            participant.learner().catchUp(from, turn);
        }
    }

    private void heardOlder(NodeId from, LogMessage message, EffectsBuilder turn) {
        LogMessage answer =
                message instanceof CatchUp
                        ? new Install(participant.log().snapshot())
                        : new Superseded(generation());
        turn.send(from, answer);
    }

    /** What its acceptor promised in the old generation means nothing in the new one. */
    private void follow(NodeId from, Install install, EffectsBuilder turn) {
        if (!isJoining()) {
            turn.mark(LogEvent.GENERATION_ADOPTED);
            incarnation = DurableState.newIncarnation(random);
        }
        restart(install.snapshot(), turn);
        participant.learner().catchUp(from, turn);
    }

    private void restart(Snapshot known, EffectsBuilder turn) {
        DurableState state = DurableState.fresh(known, incarnation);
        participant.proposals().giveUp(turn);
        participant =
                new Participant(protocol, self, state, machine, settings, random, turn.nowNanos());
        turn.persist(new StateWrite.Began(state));
        turn.tell(new LogNotification.Installed(known.generation(), known.slot()));
    }

    @Override
    public Effects forgot(long nowNanos) {
        isForgetful = true;
        return effects(new EffectsBuilder(nowNanos));
    }

    /**
     * Takes another acceptor, if this one may have forgotten what it promised. A voter that is the
     * only one has nobody who could admit another, and has promised nothing to anybody else. But
     * what it knows may be from before the others became voters.
     */
    private Effects effects(EffectsBuilder turn) {
        if (isForgetful && voters().size() > 1) {
            isForgetful = false;
            incarnation = DurableState.newIncarnation(random);
            restart(snapshot(), turn);
        }
        return turn.effects();
    }

    @Override
    public long tickNanos() {
        return settings.retryNanos() / TICKS_PER_RETRY;
    }

    @Override
    public boolean isAtRest(long nowNanos) {
        return !isJoining() && participant.isAtRest(nowNanos);
    }

    @Override
    public Effects tick(long nowNanos) {
        EffectsBuilder turn = new EffectsBuilder(nowNanos);
        if (isJoining()) {
            participant.proposals().tick(turn);
            participant.learner().tick(null, turn);
        } else {
            participant.tick(turn);
        }
        return effects(turn);
    }

    @Override
    public ProposalId nextId() {
        return participant.nextId();
    }

    @Override
    public Effects propose(Entry entry, long timeoutNanos, long nowNanos) {
        EffectsBuilder turn = new EffectsBuilder(nowNanos);
        participant.propose(entry, nowNanos + timeoutNanos, turn);
        return effects(turn);
    }

    @Override
    public Effects confirm(long nowNanos) {
        EffectsBuilder turn = new EffectsBuilder(nowNanos);
        voter().confirm(turn);
        return effects(turn);
    }

    @Override
    public Effects catchUp(NodeId peer, long nowNanos) {
        EffectsBuilder turn = new EffectsBuilder(nowNanos);
        participant.learner().catchUp(peer, turn);
        return effects(turn);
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
    public LogSlot next() {
        return participant.log().next();
    }

    @Override
    public Voters voters() {
        return participant.log().voters();
    }

    @Override
    public boolean mayVote() {
        return participant.mayVote();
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
