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
import coterie.simulator.consensus.zab.ZabMessage.Looking;
import coterie.simulator.consensus.zab.ZabMessage.NewEpoch;
import coterie.simulator.consensus.zab.ZabMessage.OfLeader;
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
    private final VoterContext seat;
    private final Journal journal;
    private final ZabFollower follower;
    private final SortedMap<NodeId, AckEpoch> promises = new TreeMap<>();
    private long highestEpoch;
    private @Nullable VoteCollector canvass;
    private @Nullable ZabLeader leader;

    public Zab(VoterContext seat, DurableState found) {
        ZabState state = ZabState.of(found);
        this.seat = seat;
        this.journal = new Journal(seat, state.history());
        this.follower = new ZabFollower(seat, journal, state);
    }

    /** The paper leaves the choice of a candidate to an oracle, which is a random time-out here. */
    @Override
    public void tick(EffectsBuilder turn) {
        if (leader == null && seat.leadership().isDue(turn.nowNanos()) && journal.mayLead()) {
            seat.leadership().postpone(turn.nowNanos());
            canvass =
                    new VoteCollector(
                            journal.voters(),
                            new Looking(seat.generation(), follower.recency()),
                            turn);
        } else if (canvass != null) {
            canvass.askAgainAfter(seat.settings().retryNanos(), turn);
        }
    }

    @Override
    public void receive(NodeId from, LogMessage message, EffectsBuilder turn) {
        if (message instanceof Inform inform) {
            seat.learner().chosen(from, inform.slot(), inform.entry(), turn);
            return;
        }
        switch ((ZabMessage) message) {
            case Looking offer -> follower.support(from, offer, turn);
            case CurrentEpoch support -> supported(from, support, turn);
            case OfLeader said -> follow(from, said, turn);
            case AckEpoch promise -> promised(from, promise, turn);
            case Ack ack -> {
                if (leader != null && ack.epoch() == follower.acceptedEpoch()) {
                    leader.acknowledged(from, ack, turn);
                    follower.save(turn);
                }
            }
            case StaleEpoch stale -> heardOf(stale.acceptedEpoch(), null, turn);
        }
    }

    /**
     * The candidate promises the epoch to itself first, so that no later life of it uses the same
     * one.
     */
    private void supported(NodeId from, CurrentEpoch support, EffectsBuilder turn) {
        highestEpoch = Math.max(highestEpoch, support.acceptedEpoch());
        if (canvass != null
                && canvass.request() instanceof Looking
                && canvass.isWonBy(from, support.signature())) {
            long epoch = Math.max(highestEpoch, follower.acceptedEpoch()) + 1;
            follower.promise(epoch, seat.self(), turn);
            promises.clear();
            canvass =
                    new VoteCollector(
                            journal.voters(),
                            new NewEpoch(seat.generation(), epoch, turn.nowNanos()),
                            turn);
        }
    }

    private void promised(NodeId from, AckEpoch promise, EffectsBuilder turn) {
        if (promise.epoch() != follower.acceptedEpoch()) {
            turn.mark(LogEvent.STALE_ANSWER);
        } else if (leader != null) {
            leader.synchronise(from, promise, turn);
        } else if (canvass != null
                && canvass.request() instanceof NewEpoch
                && promise.isFirst()
                && !follower.recency().isBehind(promise.recency())) {
            promises.put(from, promise);
            if (canvass.isWonBy(from, promise.signature())) {
                ZabLeader elected = new ZabLeader(seat, journal, promise.epoch(), turn);
                follower.lead(turn);
                promises.forEach((node, one) -> elected.synchronise(node, one, turn));
                leader = elected;
                canvass = null;
            }
        }
    }

    private void follow(NodeId from, OfLeader said, EffectsBuilder turn) {
        if (said.epoch() < follower.acceptedEpoch()) {
            turn.send(from, new StaleEpoch(seat.generation(), follower.acceptedEpoch()));
            return;
        }
        heardOf(said.epoch(), from, turn);
        if (!(said instanceof NewEpoch)) {
            canvass = null;
        }
        follower.follow(from, said, turn);
    }

    private void heardOf(long epoch, @Nullable NodeId candidate, EffectsBuilder turn) {
        if (epoch > follower.acceptedEpoch()) {
            stepDown(turn);
            follower.promise(epoch, candidate, turn);
        }
    }

    @Override
    public void resume(EffectsBuilder turn) {
        if (leader != null) {
            leader.broadcast(turn);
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
