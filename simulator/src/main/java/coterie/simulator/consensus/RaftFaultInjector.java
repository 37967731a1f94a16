package coterie.simulator.consensus;

import coterie.consensus.LogMessage;
import coterie.consensus.member.VoterState;
import coterie.simulator.consensus.history.DiskIdentity;
import coterie.simulator.consensus.history.History;
import coterie.simulator.consensus.history.ItemId;
import coterie.simulator.consensus.raft.RaftMessage;
import coterie.simulator.consensus.raft.RaftMessage.AppendEntries;
import coterie.simulator.consensus.raft.RaftMessage.Appended;
import coterie.simulator.consensus.raft.RaftMessage.RequestVote;
import coterie.simulator.consensus.raft.RaftMessage.StaleTerm;
import coterie.simulator.consensus.raft.RaftMessage.Vote;
import coterie.simulator.consensus.raft.RaftState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Injects the planted faults that are specific to Raft. */
record RaftFaultInjector(ConsensusFault fault) {
    VoterState alterRestartState(RaftState state) {
        History history = state.history();
        return fault == ConsensusFault.RAFT_FORGETS_ITEMS
                ? new RaftState(
                        state.term(),
                        state.votedFor(),
                        history.truncateAfter(history.committed().id()))
                : state;
    }

    LogMessage alterIncoming(RaftMessage message) {
        return switch (message) {
            case RequestVote m when fault == ConsensusFault.RAFT_VOTES_FOR_STALE_CANDIDATE ->
                    new RequestVote(
                            m.generation(),
                            m.term(),
                            m.isPreVote(),
                            ConsensusFaultInjector.MAX_ITEM_ID);
            case AppendEntries m when fault == ConsensusFault.RAFT_COMMITS_ON_RECEIPT ->
                    new AppendEntries(
                            m.generation(),
                            m.term(),
                            m.previous(),
                            m.items(),
                            ConsensusFaultInjector.MAX_ITEM_ID,
                            m.sentNanos());
            case Appended m when fault == ConsensusFault.RAFT_COMMITS_OLD_TERM && m.matches() ->
                    new Appended(
                            m.generation(),
                            m.term(),
                            true,
                            new ItemId(m.term(), m.upTo().number()),
                            m.diskIdentity(),
                            m.sentNanos());
            default -> message;
        };
    }

    /**
     * Returns a positive reply to send instead of the server's real replies, or null if the fault
     * does not apply.
     */
    @Nullable LogMessage forgeGrant(
            RaftMessage request, List<LogMessage> replies, DiskIdentity diskIdentity) {
        boolean isStale = replies.stream().anyMatch(StaleTerm.class::isInstance);
        return switch (request) {
            case RequestVote m
                    when fault == ConsensusFault.RAFT_VOTES_TWICE && !m.isPreVote() && !isStale ->
                    new Vote(m.generation(), m.term(), false, diskIdentity);
            case AppendEntries m when fault == ConsensusFault.RAFT_FOLLOWS_OLD_TERM && isStale ->
                    new Appended(
                            m.generation(),
                            m.term(),
                            true,
                            m.items().isEmpty() ? m.previous() : m.items().getLast().id(),
                            diskIdentity,
                            m.sentNanos());
            default -> null;
        };
    }
}
