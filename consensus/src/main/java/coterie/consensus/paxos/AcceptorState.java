package coterie.consensus.paxos;

import coterie.consensus.LogSlot;
import coterie.consensus.member.DurableState;
import coterie.consensus.member.VoterState;
import org.jspecify.annotations.Nullable;

/**
 * The durable state of an acceptor.
 *
 * @param promised the highest ballot that was promised
 * @param accepted the vote in the first slot not yet learned, or null
 */
public record AcceptorState(Ballot promised, @Nullable Vote accepted) implements VoterState {
    private static final AcceptorState FRESH = new AcceptorState(Ballot.NONE, null);

    public static AcceptorState of(DurableState state) {
        return state.votes() instanceof VoterState.None ? FRESH : (AcceptorState) state.votes();
    }

    /**
     * Returns {@link VoterState.None#NONE} if nothing was promised or accepted, so that equivalent
     * states compare equal.
     */
    public VoterState normalized() {
        return equals(FRESH) ? VoterState.None.NONE : this;
    }

    @Override
    public VoterState discardBefore(LogSlot nextSlot) {
        return accepted != null && accepted.slot().isBefore(nextSlot)
                ? new AcceptorState(promised, null)
                : this;
    }
}
