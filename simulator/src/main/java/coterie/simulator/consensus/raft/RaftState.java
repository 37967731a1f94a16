package coterie.simulator.consensus.raft;

import coterie.consensus.member.DurableState;
import coterie.consensus.member.VoterState;
import coterie.ring.NodeId;
import coterie.simulator.consensus.history.History;
import org.jspecify.annotations.Nullable;

/** The persistent state of a Raft server (figure 2). */
public record RaftState(long term, @Nullable NodeId votedFor, History history)
        implements VoterState {
    public static RaftState of(DurableState state) {
        return state.votes() instanceof VoterState.None
                ? new RaftState(0, null, History.empty(state.snapshot()))
                : (RaftState) state.votes();
    }
}
