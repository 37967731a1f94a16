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
    private final VoterContext context;
    private final NodeId self;
    private final Log log;
    private final Acceptor acceptor;
    private final Proposer proposer;

    public Paxos(VoterContext context, DurableState storedState) {
        this.context = context;
        this.self = context.self();
        this.log = context.log();
        this.acceptor = new Acceptor(storedState, log);
        this.proposer = new Proposer(context, acceptor);
    }

    Proposer proposer() {
        return proposer;
    }

    @Override
    public void tick(EffectsBuilder effects) {
        proposer.tick(effects);
    }

    @Override
    public void afterInput(EffectsBuilder effects) {
        proposer.afterInput(effects);
    }

    @Override
    public void confirmLeadership(EffectsBuilder effects) {
        proposer.confirmLeadership(effects);
    }

    @Override
    public boolean isLeading() {
        return proposer.isLeading();
    }

    @Override
    public void receive(NodeId from, LogMessage message, EffectsBuilder effects) {
        switch ((PaxosMessage) message) {
            case PaxosRequest request -> onRequest(from, request, effects);
            case PaxosResponse response -> onResponse(from, response, effects);
            case Chosen chosen -> {
                if (chosen.ballot().node().equals(from)) {
                    context.learner().onChosen(from, chosen.slot(), chosen.entry(), effects);
                } else {
                    effects.recordEvent(LogEvent.FORGED_BALLOT);
                }
            }
        }
    }

    private void onRequest(NodeId from, PaxosRequest request, EffectsBuilder effects) {
        if (!request.ballot().node().equals(from)) {
            effects.recordEvent(LogEvent.FORGED_BALLOT);
        } else if (log.nextSlot().isBefore(request.slot())) {
            context.learner().catchUp(from, effects);
        } else if (request.slot().isBefore(log.nextSlot())) {
            context.learner()
                    .sendMissingEntries(
                            from,
                            request.slot(),
                            isLeading() ? self : context.electionTimer().leader(effects.nowNanos()),
                            effects);
        } else if (!log.voters().contains(from) || !log.voters().contains(self)) {
            effects.recordEvent(LogEvent.NOT_A_VOTER);
        } else if (request instanceof Prepare && request.ballot().isPreVote()) {
            onPreVoteRequest(from, request, effects);
        } else if (context.enrolment().canVote()) {
            dispatchToAcceptor(from, request, effects);
        } else if (!log.voters().isBootstrapping()) {
            effects.send(
                    from,
                    new Unadmitted(
                            context.generation(),
                            request.slot(),
                            request.ballot(),
                            context.incarnation()));
        }
    }

    /** Stores nothing, and does not postpone this node's own election. */
    private void onPreVoteRequest(NodeId from, PaxosRequest request, EffectsBuilder effects) {
        NodeId leader =
                isLeading() ? self : context.electionTimer().heardLeader(effects.nowNanos());
        boolean hasOtherLeader =
                leader != null && !leader.equals(from) && log.voters().contains(leader);
        if (context.enrolment().canVote() && !hasOtherLeader) {
            effects.send(
                    from,
                    new Promise(
                            context.generation(),
                            request.slot(),
                            request.ballot(),
                            context.incarnation(),
                            null));
        }
    }

    private void dispatchToAcceptor(NodeId from, PaxosRequest request, EffectsBuilder effects) {
        if (!from.equals(self) && !request.ballot().isBelow(acceptor.promised())) {
            if (request instanceof Prepare) {
                context.electionTimer().postpone(effects.nowNanos());
            } else {
                context.electionTimer().onLeaderMessage(from, effects.nowNanos());
            }
        }
        switch (request) {
            case Prepare prepare -> acceptor.prepare(from, prepare, effects);
            case Accept accept -> acceptor.accept(from, accept, effects);
            case Confirm confirm -> acceptor.confirm(from, confirm, effects);
        }
    }

    private void onResponse(NodeId from, PaxosResponse response, EffectsBuilder effects) {
        if (!response.ballot().node().equals(self)
                || (!response.ballot().isPreVote()
                        && proposer.ballot().isBelow(response.ballot()))) {
            effects.recordEvent(LogEvent.FORGED_BALLOT);
        } else if (log.nextSlot().isBefore(response.slot())) {
            effects.recordEvent(LogEvent.IMPOSSIBLE_SLOT);
        } else if (response.slot().isBefore(log.nextSlot()) && isSlotSpecific(response)) {
            effects.recordEvent(LogEvent.STALE_ANSWER);
        } else if (!log.voters().contains(from)) {
            effects.recordEvent(LogEvent.NOT_A_VOTER);
        } else if (response instanceof CountedResponse countedResponse
                && !log.voters().admits(from, countedResponse.incarnation())) {
            effects.recordEvent(LogEvent.UNADMITTED_VOTE);
        } else if (response instanceof Promise && response.ballot().isPreVote()) {
            proposer.onPreVoteResponse(from, effects);
        } else {
            dispatchToProposer(from, response, effects);
        }
    }

    /**
     * Confirmations and rejections concern the ballot, so they stay relevant after the log has
     * advanced.
     */
    private static boolean isSlotSpecific(PaxosResponse response) {
        return switch (response) {
            case Promise _, Accepted _, Unadmitted _ -> true;
            case Confirmed _, Refuse _ -> false;
        };
    }

    private void dispatchToProposer(NodeId from, PaxosResponse response, EffectsBuilder effects) {
        switch (response) {
            case Promise promise -> proposer.onPromise(from, promise, effects);
            case Accepted accepted -> proposer.onAccepted(from, accepted, effects);
            case Confirmed confirmed -> proposer.onConfirmed(from, confirmed, effects);
            case Refuse rejection -> proposer.onRejected(rejection, effects);
            case Unadmitted unadmitted -> proposer.onUnadmitted(from, unadmitted, effects);
        }
    }
}
