package coterie.replication.strong.register;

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
        /** More answers may tell. */
        OPEN,
        /** The proposal is answered. */
        ANSWERED,
        /**
         * Nobody can tell what is chosen, or something is to be changed: a round has to settle it.
         */
        UNSETTLED
    }

    private final AcceptorSet electorate;
    private final Proposal proposal;
    private final LongSupplier clusterMillis;
    private final Map<NodeId, AcceptorReply.Known> answers = new TreeMap<>();

    public QuorumRead(AcceptorSet electorate, Proposal proposal, LongSupplier clusterMillis) {
        this.electorate = electorate;
        this.clusterMillis = clusterMillis;
        this.proposal = proposal;
    }

    Proposal proposal() {
        return proposal;
    }

    /** Takes a replica's answer. */
    public Progress answered(NodeId from, AcceptorReply.Known known) {
        answers.put(from, known);
        if (known.voted() && isChosen(known.ballot())) {
            for (AcceptorReply.Known one : answers.values()) {
                if (one.ballot().equals(known.ballot()) && !one.state().lacksValue()) {
                    return conclude(one.state());
                }
            }
        }
        return answers.size() == electorate.members().size() ? Progress.UNSETTLED : Progress.OPEN;
    }

    boolean isChosen(Ballot ballot) {
        return electorate.isQuorum(node -> {
            AcceptorReply.Known known = answers.get(node);
            return known != null && known.voted() && known.ballot().equals(ballot);
        });
    }

    private Progress conclude(RegisterState state) {
        BatchResult judged = BatchResult.of(List.of(proposal), state, Ballot.NONE, clusterMillis);
        if (!mayAnswer(judged)) {
            return Progress.UNSETTLED;
        }
        proposal.answer(judged.outcomes().getFirst());
        return Progress.ANSWERED;
    }

    boolean mayAnswer(BatchResult judged) {
        return judged.changesNothing(List.of(proposal));
    }
}
