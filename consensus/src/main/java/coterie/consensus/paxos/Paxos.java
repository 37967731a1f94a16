package coterie.consensus.paxos;

import coterie.consensus.LogMessage;
import coterie.consensus.member.DurableState;
import coterie.consensus.member.EffectsBuilder;
import coterie.consensus.member.Log;
import coterie.consensus.member.LogEvent;
import coterie.consensus.member.Voter;
import coterie.consensus.member.VoterContext;
import coterie.consensus.paxos.PaxosMessage.Accept;
import coterie.consensus.paxos.PaxosMessage.Accepted;
import coterie.consensus.paxos.PaxosMessage.Chosen;
import coterie.consensus.paxos.PaxosMessage.Confirm;
import coterie.consensus.paxos.PaxosMessage.Confirmed;
import coterie.consensus.paxos.PaxosMessage.CountedResponse;
import coterie.consensus.paxos.PaxosMessage.PaxosRequest;
import coterie.consensus.paxos.PaxosMessage.PaxosResponse;
import coterie.consensus.paxos.PaxosMessage.Prepare;
import coterie.consensus.paxos.PaxosMessage.Promise;
import coterie.consensus.paxos.PaxosMessage.Refuse;
import coterie.consensus.paxos.PaxosMessage.Unadmitted;
import coterie.ring.NodeId;

/**
 * Multi-Paxos (Lamport, "Paxos Made Simple", 2001) with one entry in flight at a time. It
 * dispatches each message to its proposer or its acceptor. An invalid message is counted and
 * ignored.
 */
public final class Paxos implements Voter {
    private final VoterContext seat;
    private final NodeId self;
    private final Log log;
    private final Acceptor acceptor;
    private final Proposer proposer;

    public Paxos(VoterContext seat, DurableState found) {
        this.seat = seat;
        this.self = seat.self();
        this.log = seat.log();
        this.acceptor = new Acceptor(found, log);
        this.proposer = new Proposer(seat, acceptor);
    }

    Proposer proposer() {
        return proposer;
    }

    @Override
    public void tick(EffectsBuilder turn) {
        proposer.tick(turn);
    }

    @Override
    public void resume(EffectsBuilder turn) {
        proposer.resume(turn);
    }

    @Override
    public void confirm(EffectsBuilder turn) {
        proposer.confirm(turn);
    }

    @Override
    public boolean isLeading() {
        return proposer.isLeading();
    }

    @Override
    public void receive(NodeId from, LogMessage message, EffectsBuilder turn) {
        switch ((PaxosMessage) message) {
            case PaxosRequest request -> asked(from, request, turn);
            case PaxosResponse answer -> answered(from, answer, turn);
            case Chosen chosen -> {
                if (chosen.ballot().node().equals(from)) {
                    seat.learner().chosen(from, chosen.slot(), chosen.entry(), turn);
                } else {
                    turn.mark(LogEvent.FORGED_BALLOT);
                }
            }
        }
    }

    private void asked(NodeId from, PaxosRequest request, EffectsBuilder turn) {
        if (!request.ballot().node().equals(from)) {
            turn.mark(LogEvent.FORGED_BALLOT);
        } else if (log.next().isBefore(request.slot())) {
            seat.learner().catchUp(from, turn);
        } else if (request.slot().isBefore(log.next())) {
            seat.learner()
                    .teach(
                            from,
                            request.slot(),
                            isLeading() ? self : seat.leadership().leader(turn.nowNanos()),
                            turn);
        } else if (!log.voters().contains(from) || !log.voters().contains(self)) {
            turn.mark(LogEvent.NOT_A_VOTER);
        } else if (seat.enrolment().mayVote()) {
            vote(from, request, turn);
        } else if (!log.voters().isBootstrapping()) {
            turn.send(
                    from,
                    new Unadmitted(
                            seat.generation(),
                            request.slot(),
                            request.ballot(),
                            seat.incarnation()));
        }
    }

    private void vote(NodeId from, PaxosRequest request, EffectsBuilder turn) {
        if (!from.equals(self) && !request.ballot().isBelow(acceptor.promised())) {
            if (request instanceof Prepare) {
                seat.leadership().postpone(turn.nowNanos());
            } else {
                seat.leadership().heard(from, turn.nowNanos());
            }
        }
        switch (request) {
            case Prepare prepare -> acceptor.prepare(from, prepare, turn);
            case Accept accept -> acceptor.accept(from, accept, turn);
            case Confirm confirm -> acceptor.confirm(from, confirm, turn);
        }
    }

    private void answered(NodeId from, PaxosResponse answer, EffectsBuilder turn) {
        if (!answer.ballot().node().equals(self) || proposer.ballot().isBelow(answer.ballot())) {
            turn.mark(LogEvent.FORGED_BALLOT);
        } else if (log.next().isBefore(answer.slot())) {
            turn.mark(LogEvent.IMPOSSIBLE_SLOT);
        } else if (answer.slot().isBefore(log.next()) && isOfOneSlot(answer)) {
            turn.mark(LogEvent.STALE_ANSWER);
        } else if (!log.voters().contains(from)) {
            turn.mark(LogEvent.NOT_A_VOTER);
        } else if (answer instanceof CountedResponse counted
                && !log.voters().admits(from, counted.incarnation())) {
            turn.mark(LogEvent.UNADMITTED_VOTE);
        } else {
            counted(from, answer, turn);
        }
    }

    /** What a ballot has come to is worth knowing whichever slot the request was about. */
    private static boolean isOfOneSlot(PaxosResponse answer) {
        return switch (answer) {
            case Promise _, Accepted _, Unadmitted _ -> true;
            case Confirmed _, Refuse _ -> false;
        };
    }

    private void counted(NodeId from, PaxosResponse answer, EffectsBuilder turn) {
        switch (answer) {
            case Promise promise -> proposer.promised(from, promise, turn);
            case Accepted accepted -> proposer.accepted(from, accepted, turn);
            case Confirmed confirmed -> proposer.confirmed(from, confirmed, turn);
            case Refuse reject -> proposer.rejected(reject, turn);
            case Unadmitted unadmitted -> proposer.unadmitted(from, unadmitted, turn);
        }
    }
}
