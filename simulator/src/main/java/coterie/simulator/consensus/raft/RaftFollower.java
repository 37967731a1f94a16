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
    private final ElectionTimer electionTimer;
    private final Journal journal;
    private long term;
    private @Nullable NodeId votedFor;
    private RaftState saved;

    RaftFollower(VoterContext context, Journal journal, RaftState storedState) {
        this.generation = context.generation();
        this.electionTimer = context.electionTimer();
        this.journal = journal;
        this.term = storedState.term();
        this.votedFor = storedState.votedFor();
        this.saved = storedState;
    }

    long term() {
        return term;
    }

    void enterTerm(long newTerm, @Nullable NodeId vote, EffectsBuilder effects) {
        term = newTerm;
        votedFor = vote;
        save(effects);
    }

    /**
     * Only a candidate whose history is at least as recent gets a vote, so every leader has all
     * committed items (§5.4.1).
     */
    void vote(NodeId candidate, RequestVote request, EffectsBuilder effects) {
        boolean canVote =
                request.isPreVote()
                        ? !journal.hasRecentLeaderContact(effects)
                        : votedFor == null || votedFor.equals(candidate);
        if (!canVote || request.last().isBefore(journal.last())) {
            effects.recordEvent(LogEvent.BALLOT_REFUSED);
            return;
        }
        if (!request.isPreVote()) {
            enterTerm(term, candidate, effects);
            electionTimer.postpone(effects.nowNanos());
        }
        effects.send(
                candidate,
                new Vote(generation, request.term(), request.isPreVote(), journal.diskIdentity()));
    }

    /**
     * Items beyond those of this message may come from an earlier leader, so they are not committed
     * (§5.3).
     */
    void append(NodeId leader, AppendEntries message, EffectsBuilder effects) {
        boolean matches = journal.history().contains(message.previous());
        ItemId upTo =
                matches ? journal.merge(message.previous(), message.items()) : journal.committed();
        journal.commit(upTo.isBefore(message.committed()) ? upTo : message.committed(), effects);
        respond(leader, matches, upTo, message.sentNanos(), effects);
    }

    void install(NodeId leader, InstallSnapshot message, EffectsBuilder effects) {
        journal.install(message.checkpoint(), effects);
        respond(leader, true, message.checkpoint().position().id(), message.sentNanos(), effects);
    }

    private void respond(
            NodeId leader, boolean matches, ItemId upTo, long sentNanos, EffectsBuilder effects) {
        journal.recordLeaderContact(leader, effects);
        save(effects);
        effects.send(
                leader,
                new Appended(generation, term, matches, upTo, journal.diskIdentity(), sentNanos));
    }

    void save(EffectsBuilder effects) {
        RaftState state = new RaftState(term, votedFor, journal.history());
        if (!state.equals(saved)) {
            saved = state;
            effects.persist(new StateWrite.Voted(state));
        }
    }
}
