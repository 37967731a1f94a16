package coterie.simulator.consensus.raft;

import coterie.consensus.Generation;
import coterie.consensus.member.EffectsBuilder;
import coterie.consensus.member.ElectionTimer;
import coterie.consensus.member.LogEvent;
import coterie.consensus.member.StateWrite;
import coterie.consensus.member.VoterContext;
import coterie.ring.NodeId;
import coterie.simulator.consensus.history.ItemId;
import coterie.simulator.consensus.history.Journal;
import coterie.simulator.consensus.raft.RaftMessage.AppendEntries;
import coterie.simulator.consensus.raft.RaftMessage.Appended;
import coterie.simulator.consensus.raft.RaftMessage.InstallSnapshot;
import coterie.simulator.consensus.raft.RaftMessage.RequestVote;
import coterie.simulator.consensus.raft.RaftMessage.Vote;
import org.jspecify.annotations.Nullable;

/**
 * Maintains a Raft server's persistent state, in every role. It votes once in each term, and
 * replicates the history of that term's leader.
 */
final class RaftFollower {
    private final Generation generation;
    private final ElectionTimer leadership;
    private final Journal journal;
    private long term;
    private @Nullable NodeId votedFor;
    private RaftState saved;

    RaftFollower(VoterContext seat, Journal journal, RaftState found) {
        this.generation = seat.generation();
        this.leadership = seat.leadership();
        this.journal = journal;
        this.term = found.term();
        this.votedFor = found.votedFor();
        this.saved = found;
    }

    long term() {
        return term;
    }

    void enter(long later, @Nullable NodeId vote, EffectsBuilder turn) {
        term = later;
        votedFor = vote;
        save(turn);
    }

    /**
     * Only a candidate whose history is not behind gets a vote, so each leader has all that is
     * committed (§5.4.1).
     */
    void vote(NodeId candidate, RequestVote request, EffectsBuilder turn) {
        boolean isFree =
                request.isPre()
                        ? !journal.hasLeader(turn)
                        : votedFor == null || votedFor.equals(candidate);
        if (!isFree || request.last().isBefore(journal.last())) {
            turn.mark(LogEvent.BALLOT_REFUSED);
            return;
        }
        if (!request.isPre()) {
            enter(term, candidate, turn);
            leadership.postpone(turn.nowNanos());
        }
        turn.send(
                candidate,
                new Vote(generation, request.term(), request.isPre(), journal.signature()));
    }

    /**
     * What lies beyond the items of this message may be an earlier leader's, so it is not committed
     * with them (§5.3).
     */
    void append(NodeId leader, AppendEntries message, EffectsBuilder turn) {
        boolean matches = journal.history().has(message.previous());
        ItemId upTo =
                matches ? journal.merge(message.previous(), message.items()) : journal.committed();
        journal.commit(upTo.isBefore(message.committed()) ? upTo : message.committed(), turn);
        answer(leader, matches, upTo, message.sentNanos(), turn);
    }

    void install(NodeId leader, InstallSnapshot message, EffectsBuilder turn) {
        journal.install(message.checkpoint(), turn);
        answer(leader, true, message.checkpoint().mark().stamp(), message.sentNanos(), turn);
    }

    private void answer(
            NodeId leader, boolean matches, ItemId upTo, long sentNanos, EffectsBuilder turn) {
        journal.heard(leader, turn);
        save(turn);
        turn.send(
                leader,
                new Appended(generation, term, matches, upTo, journal.signature(), sentNanos));
    }

    void save(EffectsBuilder turn) {
        RaftState state = new RaftState(term, votedFor, journal.history());
        if (!state.equals(saved)) {
            saved = state;
            turn.persist(new StateWrite.Voted(state));
        }
    }
}
