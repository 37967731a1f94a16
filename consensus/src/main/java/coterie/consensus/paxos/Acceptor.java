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
     * It takes part in the first slot that it has not learned, and in no other; whoever is behind
     * catches up first. So one vote is all that it has to remember: a vote of an earlier slot is
     * no longer needed, since what was chosen there is known. So it knows who votes in this slot,
     * since it knows all entries before it. And so a promise covers all later slots as it stands:
     * the acceptor cannot have accepted anything there yet. Nor are there gaps that a new proposer
     * would have to fill with entries that do nothing.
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

    /** The one under which its answers count. */
    long incarnation() {
        return incarnation;
    }

    /** The highest ballot that it has promised. */
    Ballot promised() {
        return promised;
    }

    /** Its vote in the next slot, if it has cast it. */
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

    /** Promises; its own node's proposer has it do so before it uses a ballot of its own. */
    void promise(Ballot ballot, EffectsBuilder effects) {
        if (promised.isBelow(ballot)) {
            promised = ballot;
            effects.persist(new StateWrite.Voted(new AcceptorState(ballot, accepted())));
        }
    }

    /**
     * Phase 2. A ballot above the one promised is promised by accepting it.
     *
     * @throws IllegalStateException where a ballot is used for two entries: the proposer is broken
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

    /** Says that it has promised nothing higher. */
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
