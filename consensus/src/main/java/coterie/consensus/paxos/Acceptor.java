package coterie.consensus.paxos;

import coterie.consensus.Generation;
import coterie.consensus.member.DurableState;
import coterie.consensus.member.EffectsBuilder;
import coterie.consensus.member.Log;
import coterie.consensus.member.LogEvent;
import coterie.consensus.member.StateWrite;
import coterie.consensus.paxos.PaxosMessage.Accept;
import coterie.consensus.paxos.PaxosMessage.Accepted;
import coterie.consensus.paxos.PaxosMessage.Confirm;
import coterie.consensus.paxos.PaxosMessage.Confirmed;
import coterie.consensus.paxos.PaxosMessage.Prepare;
import coterie.consensus.paxos.PaxosMessage.Promise;
import coterie.consensus.paxos.PaxosMessage.Refuse;
import coterie.ring.NodeId;
import org.jspecify.annotations.Nullable;

/**
 * The Paxos acceptor of the log. It accepts nothing in a ballot lower than one that it has
 * promised, and reports what it has accepted with each promise. It persists promises and votes
 * before it sends them.
 *
 * <p>A proposer with promises from a majority has therefore been told of anything chosen in a lower
 * ballot, and knows that nothing else will be chosen there. It proposes the entry of the highest
 * ballot reported, and so never contradicts a chosen entry (Lamport, "Paxos Made Simple", 2001,
 * §2.2).
 */
final class Acceptor {

    /*
     * The acceptor votes only in the first slot that it has not learned, so a lagging node must
     * catch up first. This has four consequences. (1) It stores only one vote, because the results
     * of earlier slots are known. (2) It knows the slot's voters, because it knows all earlier
     * entries. (3) A promise also covers all later slots, in which it cannot have voted yet. (4)
     * The log has no gaps that a new leader would have to fill with no-ops.
     */

    private final Generation generation;
    private final long incarnation;
    private final Log log;
    private Ballot promised;
    private @Nullable Vote accepted;

    Acceptor(DurableState state, Log log) {
        this.generation = state.generation();
        this.incarnation = state.incarnation();
        this.log = log;
        this.promised = AcceptorState.of(state).promised();
        this.accepted = AcceptorState.of(state).accepted();
    }

    long incarnation() {
        return incarnation;
    }

    /** Returns the highest promised ballot. */
    Ballot promised() {
        return promised;
    }

    /** Returns the vote in the next slot, or null if there is none. */
    @Nullable Vote accepted() {
        return accepted != null && accepted.slot().equals(log.nextSlot()) ? accepted : null;
    }

    /** Phase 1. */
    void prepare(NodeId proposer, Prepare request, EffectsBuilder effects) {
        if (checkBallotOrReject(request.ballot(), proposer, effects)) {
            promise(request.ballot(), effects);
            effects.send(
                    proposer,
                    new Promise(generation, log.nextSlot(), promised, incarnation, accepted()));
        }
    }

    /** Persists a promise. The local proposer also calls this before it uses a new ballot. */
    void promise(Ballot ballot, EffectsBuilder effects) {
        if (promised.isBelow(ballot)) {
            promised = ballot;
            effects.persist(new StateWrite.Voted(new AcceptorState(ballot, accepted())));
        }
    }

    /**
     * Phase 2. Accepting a higher ballot also promises it.
     *
     * @throws IllegalStateException if one ballot is used for two entries, which indicates a bug in
     *     the proposer
     */
    void accept(NodeId proposer, Accept request, EffectsBuilder effects) {
        if (checkBallotOrReject(request.ballot(), proposer, effects)) {
            Vote vote = new Vote(log.nextSlot(), request.ballot(), request.entry());
            Vote previousVote = accepted();
            if (previousVote != null
                    && previousVote.ballot().equals(vote.ballot())
                    && !previousVote.equals(vote)) {
                throw new IllegalStateException(
                        "two entries in one ballot: " + previousVote + ", " + vote);
            }
            if (!vote.equals(previousVote)) {
                promised = vote.ballot();
                accepted = vote;
                effects.persist(new StateWrite.Voted(new AcceptorState(promised, vote)));
            }
            effects.send(proposer, new Accepted(generation, vote.slot(), promised, incarnation));
        }
    }

    /** Confirms the leader's ballot, unless a higher one has been promised. */
    void confirm(NodeId proposer, Confirm request, EffectsBuilder effects) {
        if (checkBallotOrReject(request.ballot(), proposer, effects)) {
            effects.send(
                    proposer,
                    new Confirmed(
                            generation,
                            log.nextSlot(),
                            request.ballot(),
                            incarnation,
                            request.round()));
        }
    }

    private boolean checkBallotOrReject(Ballot ballot, NodeId proposer, EffectsBuilder effects) {
        boolean allowed = !ballot.isBelow(promised);
        if (!allowed) {
            effects.recordEvent(LogEvent.BALLOT_REFUSED);
            effects.send(proposer, new Refuse(generation, log.nextSlot(), ballot, promised));
        }
        return allowed;
    }
}
