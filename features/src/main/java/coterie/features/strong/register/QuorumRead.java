package coterie.features.strong.register;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.RegisterState;
import coterie.ring.NodeId;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * Resolves a proposal by a quorum read, without changing the register. If a majority voted in one
 * ballot, its state was chosen, and no later state had been chosen when the first of them was
 * queried.
 *
 * <p>Only responses to requests sent after the proposal arrived count.
 */
public class QuorumRead {

    /** The state of the read. */
    public enum Progress {
        /** More replies are needed. */
        PENDING,
        /** The proposal has received its result. */
        COMPLETED,
        /**
         * The replies do not show which state is chosen, or the proposal would change the register.
         */
        NEEDS_ROUND
    }

    private final AcceptorSet acceptors;
    private final Proposal proposal;
    private final LongSupplier clusterMillis;
    private final Map<NodeId, AcceptorReply.CurrentState> replies = new TreeMap<>();

    public QuorumRead(AcceptorSet acceptors, Proposal proposal, LongSupplier clusterMillis) {
        this.acceptors = acceptors;
        this.clusterMillis = clusterMillis;
        this.proposal = proposal;
    }

    Proposal proposal() {
        return proposal;
    }

    public Progress onReply(NodeId from, AcceptorReply.CurrentState reply) {
        replies.put(from, reply);
        if (reply.voted() && isChosen(reply.ballot())) {
            for (AcceptorReply.CurrentState candidate : replies.values()) {
                if (candidate.ballot().equals(reply.ballot()) && !candidate.state().lacksValue()) {
                    return evaluate(candidate.state());
                }
            }
        }
        return replies.size() == acceptors.members().size()
                ? Progress.NEEDS_ROUND
                : Progress.PENDING;
    }

    boolean isChosen(Ballot ballot) {
        return acceptors.isQuorum(node -> {
            AcceptorReply.CurrentState reply = replies.get(node);
            return reply != null && reply.voted() && reply.ballot().equals(ballot);
        });
    }

    private Progress evaluate(RegisterState state) {
        BatchResult result = BatchResult.of(List.of(proposal), state, Ballot.NONE, clusterMillis);
        if (!canSkipVote(result)) {
            return Progress.NEEDS_ROUND;
        }
        proposal.complete(result.outcomes().getFirst());
        return Progress.COMPLETED;
    }

    boolean canSkipVote(BatchResult result) {
        return result.changesNothing(List.of(proposal));
    }
}
