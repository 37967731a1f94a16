package coterie.consensus;

import coterie.ring.NodeId;
import java.util.Comparator;

/**
 * Identifies a proposal, so that it takes effect only once even if it is sent and chosen
 * repeatedly.
 *
 * <p>The id includes the slot after which the proposal was created. An entry takes effect only
 * within {@link #WINDOW_SLOTS} of that slot, so chosen proposals need not be remembered for longer.
 * The window is measured in slots instead of time, so that all learners reach the same result.
 *
 * @param proposer the original proposer
 * @param number a random number
 * @param createdAfter the last slot that the proposer knew when it created the proposal
 */
public record ProposalId(NodeId proposer, long number, LogSlot createdAfter)
        implements Comparable<ProposalId> {

    /** An entry has no effect if it is chosen more than this many slots after its creation. */
    public static final int WINDOW_SLOTS = 256;

    private static final Comparator<ProposalId> ORDER =
            Comparator.comparing(ProposalId::proposer)
                    .thenComparingLong(ProposalId::number)
                    .thenComparing(ProposalId::createdAfter);

    /** Returns the last slot in which the proposal can take effect. */
    public LogSlot lastValidSlot() {
        return createdAfter.plus(WINDOW_SLOTS);
    }

    /** An arbitrary but stable order, for sorted maps. */
    @Override
    public int compareTo(ProposalId other) {
        return ORDER.compare(this, other);
    }

    /** For example, {@code n1/7f3a}. */
    @Override
    public String toString() {
        return proposer + "/" + Long.toHexString(number);
    }
}
