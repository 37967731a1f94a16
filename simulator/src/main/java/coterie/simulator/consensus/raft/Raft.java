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
    private final VoterContext context;
    private final Journal journal;
    private final RaftFollower follower;
    private @Nullable VoteCollector election;
    private @Nullable RaftLeader leader;

    public Raft(VoterContext context, DurableState storedState) {
        RaftState state = RaftState.of(storedState);
        this.context = context;
        this.journal = new Journal(context, state.history());
        this.follower = new RaftFollower(context, journal, state);
    }

    /**
     * Election timeouts are random, so that one candidate usually wins before the next one starts.
     */
    @Override
    public void tick(EffectsBuilder effects) {
        if (leader == null
                && context.electionTimer().isDue(effects.nowNanos())
                && journal.canLead()) {
            campaign(follower.term() + 1, true, effects);
        } else if (election != null) {
            election.resendIfDue(context.settings().retryNanos(), effects);
        }
    }

    private void campaign(long term, boolean isPreVote, EffectsBuilder effects) {
        context.electionTimer().postpone(effects.nowNanos());
        election =
                new VoteCollector(
                        journal.voters(),
                        new RequestVote(context.generation(), term, isPreVote, journal.last()),
                        effects);
    }

    @Override
    public void receive(NodeId from, LogMessage message, EffectsBuilder effects) {
        if (message instanceof Inform inform) {
            context.learner().onChosen(from, inform.slot(), inform.entry(), effects);
            return;
        }
        RaftMessage raftMessage = (RaftMessage) message;
        if (raftMessage.term() > follower.term() && !raftMessage.isPreVote()) {
            stepDown(effects);
            follower.enterTerm(raftMessage.term(), null, effects);
        }
        if (raftMessage.term() >= follower.term() + (raftMessage.isPreVote() ? 1 : 0)) {
            dispatch(from, raftMessage, effects);
        } else if (raftMessage.isVoteRequest()) {
            effects.send(from, new StaleTerm(context.generation(), follower.term()));
        }
    }

    private void dispatch(NodeId from, RaftMessage message, EffectsBuilder effects) {
        switch (message) {
            case RequestVote request -> follower.vote(from, request, effects);
            case Vote vote -> onVote(from, vote, effects);
            case AppendEntries append -> {
                election = null;
                follower.append(from, append, effects);
            }
            case InstallSnapshot install -> {
                election = null;
                follower.install(from, install, effects);
            }
            case Appended response -> {
                if (leader != null) {
                    leader.onAppended(from, response, effects);
                    follower.save(effects);
                }
            }
            case StaleTerm _ -> {}
        }
    }

    private void onVote(NodeId from, Vote vote, EffectsBuilder effects) {
        boolean isWon =
                election != null
                        && election.request() instanceof RequestVote request
                        && request.term() == vote.term()
                        && request.isPreVote() == vote.isPreVote()
                        && election.recordVoteAndCheckMajority(from, vote.diskIdentity());
        if (isWon && vote.isPreVote()) {
            follower.enterTerm(vote.term(), context.self(), effects);
            campaign(vote.term(), false, effects);
        } else if (isWon) {
            election = null;
            leader = new RaftLeader(context, journal, vote.term(), effects);
        }
    }

    @Override
    public void afterInput(EffectsBuilder effects) {
        if (leader != null) {
            leader.replicate(effects);
            if (!leader.followers().confirmLeadership(effects)) {
                stepDown(effects);
            }
        }
    }

    private void stepDown(EffectsBuilder effects) {
        if (leader != null) {
            effects.recordEvent(LogEvent.STEPPED_DOWN);
            context.electionTimer().onPreempted(effects.nowNanos());
        }
        leader = null;
        election = null;
    }

    @Override
    public void confirmLeadership(EffectsBuilder effects) {
        if (leader != null) {
            leader.followers().requestConfirmation(effects);
            afterInput(effects);
        }
    }

    @Override
    public boolean isLeading() {
        return leader != null;
    }
}
