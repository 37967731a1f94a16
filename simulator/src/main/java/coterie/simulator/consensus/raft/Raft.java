package coterie.simulator.consensus.raft;

import coterie.consensus.LogMessage;
import coterie.consensus.member.DurableState;
import coterie.consensus.member.EffectsBuilder;
import coterie.consensus.member.LogEvent;
import coterie.consensus.member.Voter;
import coterie.consensus.member.VoterContext;
import coterie.ring.NodeId;
import coterie.simulator.consensus.history.Inform;
import coterie.simulator.consensus.history.Journal;
import coterie.simulator.consensus.history.VoteCollector;
import coterie.simulator.consensus.raft.RaftMessage.AppendEntries;
import coterie.simulator.consensus.raft.RaftMessage.Appended;
import coterie.simulator.consensus.raft.RaftMessage.InstallSnapshot;
import coterie.simulator.consensus.raft.RaftMessage.RequestVote;
import coterie.simulator.consensus.raft.RaftMessage.StaleTerm;
import coterie.simulator.consensus.raft.RaftMessage.Vote;
import org.jspecify.annotations.Nullable;

/**
 * A Raft server, including leader election (§5.2). It is a candidate while it has a {@link
 * VoteCollector}, and otherwise a leader or follower.
 */
public final class Raft implements Voter {
    private final VoterContext seat;
    private final Journal journal;
    private final RaftFollower follower;
    private @Nullable VoteCollector canvass;
    private @Nullable RaftLeader leader;

    public Raft(VoterContext seat, DurableState found) {
        RaftState state = RaftState.of(found);
        this.seat = seat;
        this.journal = new Journal(seat, state.history());
        this.follower = new RaftFollower(seat, journal, state);
    }

    /** Time-outs are random, so that one candidate is usually through before the next begins. */
    @Override
    public void tick(EffectsBuilder turn) {
        if (leader == null && seat.leadership().isDue(turn.nowNanos()) && journal.mayLead()) {
            campaign(follower.term() + 1, true, turn);
        } else if (canvass != null) {
            canvass.askAgainAfter(seat.settings().retryNanos(), turn);
        }
    }

    private void campaign(long term, boolean isPre, EffectsBuilder turn) {
        seat.leadership().postpone(turn.nowNanos());
        canvass =
                new VoteCollector(
                        journal.voters(),
                        new RequestVote(seat.generation(), term, isPre, journal.last()),
                        turn);
    }

    @Override
    public void receive(NodeId from, LogMessage message, EffectsBuilder turn) {
        if (message instanceof Inform inform) {
            seat.learner().chosen(from, inform.slot(), inform.entry(), turn);
            return;
        }
        RaftMessage said = (RaftMessage) message;
        if (said.term() > follower.term() && !said.isPre()) {
            stepDown(turn);
            follower.enter(said.term(), null, turn);
        }
        if (said.term() >= follower.term() + (said.isPre() ? 1 : 0)) {
            take(from, said, turn);
        } else if (said.asksForVote()) {
            turn.send(from, new StaleTerm(seat.generation(), follower.term()));
        }
    }

    private void take(NodeId from, RaftMessage message, EffectsBuilder turn) {
        switch (message) {
            case RequestVote request -> follower.vote(from, request, turn);
            case Vote vote -> count(from, vote, turn);
            case AppendEntries append -> {
                canvass = null;
                follower.append(from, append, turn);
            }
            case InstallSnapshot install -> {
                canvass = null;
                follower.install(from, install, turn);
            }
            case Appended answer -> {
                if (leader != null) {
                    leader.appended(from, answer, turn);
                    follower.save(turn);
                }
            }
            case StaleTerm _ -> {}
        }
    }

    private void count(NodeId from, Vote vote, EffectsBuilder turn) {
        boolean isWon =
                canvass != null
                        && canvass.request() instanceof RequestVote asked
                        && asked.term() == vote.term()
                        && asked.isPre() == vote.isPre()
                        && canvass.isWonBy(from, vote.signature());
        if (isWon && vote.isPre()) {
            follower.enter(vote.term(), seat.self(), turn);
            campaign(vote.term(), false, turn);
        } else if (isWon) {
            canvass = null;
            leader = new RaftLeader(seat, journal, vote.term(), turn);
        }
    }

    @Override
    public void resume(EffectsBuilder turn) {
        if (leader != null) {
            leader.replicate(turn);
            if (!leader.followers().confirm(turn)) {
                stepDown(turn);
            }
        }
    }

    private void stepDown(EffectsBuilder turn) {
        if (leader != null) {
            turn.mark(LogEvent.STEPPED_DOWN);
            seat.leadership().lost(turn.nowNanos());
        }
        leader = null;
        canvass = null;
    }

    @Override
    public void confirm(EffectsBuilder turn) {
        if (leader != null) {
            leader.followers().wantConfirmation(turn);
            resume(turn);
        }
    }

    @Override
    public boolean isLeading() {
        return leader != null;
    }
}
