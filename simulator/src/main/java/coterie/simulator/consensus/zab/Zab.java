package coterie.simulator.consensus.zab;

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
import coterie.simulator.consensus.zab.ZabMessage.Ack;
import coterie.simulator.consensus.zab.ZabMessage.AckEpoch;
import coterie.simulator.consensus.zab.ZabMessage.CurrentEpoch;
import coterie.simulator.consensus.zab.ZabMessage.LeaderMessage;
import coterie.simulator.consensus.zab.ZabMessage.Looking;
import coterie.simulator.consensus.zab.ZabMessage.NewEpoch;
import coterie.simulator.consensus.zab.ZabMessage.StaleEpoch;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A ZAB process, including the discovery phase. In the paper, the leader fetches the most recent
 * history of a majority. Here, as in ZooKeeper, only a candidate that already has that history
 * proceeds.
 */
public final class Zab implements Voter {
    private final VoterContext context;
    private final Journal journal;
    private final ZabFollower follower;
    private final SortedMap<NodeId, AckEpoch> promises = new TreeMap<>();
    private long highestEpoch;
    private @Nullable VoteCollector election;
    private @Nullable ZabLeader leader;

    public Zab(VoterContext context, DurableState storedState) {
        ZabState state = ZabState.of(storedState);
        this.context = context;
        this.journal = new Journal(context, state.history());
        this.follower = new ZabFollower(context, journal, state);
    }

    /** The paper leaves the choice of a candidate to an oracle, which is a random time-out here. */
    @Override
    public void tick(EffectsBuilder effects) {
        if (leader == null
                && context.electionTimer().isDue(effects.nowNanos())
                && journal.canLead()) {
            context.electionTimer().postpone(effects.nowNanos());
            election =
                    new VoteCollector(
                            journal.voters(),
                            new Looking(context.generation(), follower.recency()),
                            effects);
        } else if (election != null) {
            election.resendIfDue(context.settings().retryNanos(), effects);
        }
    }

    @Override
    public void receive(NodeId from, LogMessage message, EffectsBuilder effects) {
        if (message instanceof Inform inform) {
            context.learner().onChosen(from, inform.slot(), inform.entry(), effects);
            return;
        }
        switch ((ZabMessage) message) {
            case Looking candidacy -> follower.onLooking(from, candidacy, effects);
            case CurrentEpoch support -> onCurrentEpoch(from, support, effects);
            case LeaderMessage leaderMessage -> onLeaderMessage(from, leaderMessage, effects);
            case AckEpoch promise -> onAckEpoch(from, promise, effects);
            case Ack ack -> {
                if (leader != null && ack.epoch() == follower.acceptedEpoch()) {
                    leader.onAck(from, ack, effects);
                    follower.save(effects);
                }
            }
            case StaleEpoch stale -> adoptEpochIfNewer(stale.acceptedEpoch(), null, effects);
        }
    }

    /**
     * The candidate first promises the epoch to itself, so that it cannot reuse the epoch after a
     * restart.
     */
    private void onCurrentEpoch(NodeId from, CurrentEpoch support, EffectsBuilder effects) {
        highestEpoch = Math.max(highestEpoch, support.acceptedEpoch());
        if (election != null
                && election.request() instanceof Looking
                && election.recordVoteAndCheckMajority(from, support.diskIdentity())) {
            long epoch = Math.max(highestEpoch, follower.acceptedEpoch()) + 1;
            follower.promise(epoch, context.self(), effects);
            promises.clear();
            election =
                    new VoteCollector(
                            journal.voters(),
                            new NewEpoch(context.generation(), epoch, effects.nowNanos()),
                            effects);
        }
    }

    private void onAckEpoch(NodeId from, AckEpoch promise, EffectsBuilder effects) {
        if (promise.epoch() != follower.acceptedEpoch()) {
            effects.recordEvent(LogEvent.STALE_ANSWER);
        } else if (leader != null) {
            leader.synchronise(from, promise, effects);
        } else if (election != null
                && election.request() instanceof NewEpoch
                && promise.isPromisedToRecipient()
                && !follower.recency().isBehind(promise.recency())) {
            promises.put(from, promise);
            if (election.recordVoteAndCheckMajority(from, promise.diskIdentity())) {
                ZabLeader elected = new ZabLeader(context, journal, promise.epoch(), effects);
                follower.onElected(effects);
                promises.forEach((node, ack) -> elected.synchronise(node, ack, effects));
                leader = elected;
                election = null;
            }
        }
    }

    private void onLeaderMessage(NodeId from, LeaderMessage leaderMessage, EffectsBuilder effects) {
        if (leaderMessage.epoch() < follower.acceptedEpoch()) {
            effects.send(from, new StaleEpoch(context.generation(), follower.acceptedEpoch()));
            return;
        }
        adoptEpochIfNewer(leaderMessage.epoch(), from, effects);
        if (!(leaderMessage instanceof NewEpoch)) {
            election = null;
        }
        follower.onLeaderMessage(from, leaderMessage, effects);
    }

    private void adoptEpochIfNewer(long epoch, @Nullable NodeId candidate, EffectsBuilder effects) {
        if (epoch > follower.acceptedEpoch()) {
            stepDown(effects);
            follower.promise(epoch, candidate, effects);
        }
    }

    @Override
    public void afterInput(EffectsBuilder effects) {
        if (leader != null) {
            leader.broadcast(effects);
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
