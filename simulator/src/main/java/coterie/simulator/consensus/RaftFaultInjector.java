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
    VoterState restarted(RaftState state) {
        History history = state.history();
        return fault == ConsensusFault.RAFT_FORGETS_ITEMS
                ? new RaftState(
                        state.term(),
                        state.votedFor(),
                        history.cutAfter(history.committed().stamp()))
                : state;
    }

    LogMessage heard(RaftMessage message) {
        return switch (message) {
            case RequestVote m when fault == ConsensusFault.RAFT_VOTES_FOR_SHORTER ->
                    new RequestVote(
                            m.generation(), m.term(), m.isPre(), ConsensusFaultInjector.END);
            case AppendEntries m when fault == ConsensusFault.RAFT_COMMITS_ON_RECEIPT ->
                    new AppendEntries(
                            m.generation(),
                            m.term(),
                            m.previous(),
                            m.items(),
                            ConsensusFaultInjector.END,
                            m.sentNanos());
            case Appended m when fault == ConsensusFault.RAFT_COMMITS_OLD_TERM && m.matches() ->
                    new Appended(
                            m.generation(),
                            m.term(),
                            true,
                            new ItemId(m.term(), m.upTo().number()),
                            m.signature(),
                            m.sentNanos());
            default -> message;
        };
    }

    /** What a server says in place of the answer that it has given, or null. */
    @Nullable LogMessage consent(
            RaftMessage request, List<LogMessage> said, DiskIdentity signature) {
        boolean isStale = said.stream().anyMatch(StaleTerm.class::isInstance);
        return switch (request) {
            case RequestVote m
                    when fault == ConsensusFault.RAFT_VOTES_TWICE && !m.isPre() && !isStale ->
                    new Vote(m.generation(), m.term(), false, signature);
            case AppendEntries m when fault == ConsensusFault.RAFT_FOLLOWS_OLD_TERM && isStale ->
                    new Appended(
                            m.generation(),
                            m.term(),
                            true,
                            m.items().isEmpty() ? m.previous() : m.items().getLast().stamp(),
                            signature,
                            m.sentNanos());
            default -> null;
        };
    }
}
