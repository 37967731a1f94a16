package coterie.simulator.consensus.zab;

import coterie.consensus.member.DurableState;
import coterie.consensus.member.VoterState;
import coterie.ring.NodeId;
import coterie.simulator.consensus.history.History;
import org.jspecify.annotations.Nullable;

/**
 * The persistent state of a ZAB process.
 *
 * @param acceptedEpoch the last epoch that it has promised
 * @param currentEpoch the epoch of the last leader whose history it has adopted
 */
public record ZabState(
        long acceptedEpoch, @Nullable NodeId promisedTo, long currentEpoch, History history)
        implements VoterState {
    public static ZabState of(DurableState state) {
        return state.votes() instanceof VoterState.None
                ? new ZabState(0, null, 0, History.empty(state.snapshot()))
                : (ZabState) state.votes();
    }
}
