package coterie.consensus.raft;

import coterie.consensus.Generation;
import coterie.consensus.history.Journal;
import coterie.consensus.history.Stamp;
import coterie.consensus.member.Leadership;
import coterie.consensus.member.LogEvent;
import coterie.consensus.member.Persist;
import coterie.consensus.member.Seat;
import coterie.consensus.member.Turn;
import coterie.consensus.raft.RaftMessage.AppendEntries;
import coterie.consensus.raft.RaftMessage.Appended;
import coterie.consensus.raft.RaftMessage.InstallSnapshot;
import coterie.consensus.raft.RaftMessage.RequestVote;
import coterie.consensus.raft.RaftMessage.Vote;
import coterie.ring.NodeId;
import org.jspecify.annotations.Nullable;

/**
 * Maintains a Raft server's persistent state, in every role. It votes once in each term, and
 * replicates the history of that term's leader.
 */
final class Follower {
    private final Generation generation;
    private final Leadership leadership;
    private final Journal journal;
    private long term;
    private @Nullable NodeId votedFor;
    private RaftState saved;

    Follower(Seat seat, Journal journal, RaftState found) {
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

    void enter(long later, @Nullable NodeId vote, Turn turn) {
        term = later;
        votedFor = vote;
        save(turn);
    }

    /**
     * Only a candidate whose history is not behind gets a vote, so each leader has all that is
     * committed (§5.4.1).
     */
    void vote(NodeId candidate, RequestVote request, Turn turn) {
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
    void append(NodeId leader, AppendEntries message, Turn turn) {
        boolean matches = journal.history().has(message.previous());
        Stamp upTo =
                matches ? journal.merge(message.previous(), message.items()) : journal.committed();
        journal.commit(upTo.isBefore(message.committed()) ? upTo : message.committed(), turn);
        answer(leader, matches, upTo, message.sentNanos(), turn);
    }

    void install(NodeId leader, InstallSnapshot message, Turn turn) {
        journal.install(message.checkpoint(), turn);
        answer(leader, true, message.checkpoint().mark().stamp(), message.sentNanos(), turn);
    }

    private void answer(NodeId leader, boolean matches, Stamp upTo, long sentNanos, Turn turn) {
        journal.heard(leader, turn);
        save(turn);
        turn.send(
                leader,
                new Appended(generation, term, matches, upTo, journal.signature(), sentNanos));
    }

    void save(Turn turn) {
        RaftState state = new RaftState(term, votedFor, journal.history());
        if (!state.equals(saved)) {
            saved = state;
            turn.persist(new Persist.Voted(state));
        }
    }
}
