package coterie.simulator.consensus.zab;

import coterie.consensus.member.EffectsBuilder;
import coterie.consensus.member.VoterContext;
import coterie.ring.NodeId;
import coterie.simulator.consensus.history.AppendPlanner;
import coterie.simulator.consensus.history.Checkpoint;
import coterie.simulator.consensus.history.FollowerProgress;
import coterie.simulator.consensus.history.Followers;
import coterie.simulator.consensus.history.HistoryItem;
import coterie.simulator.consensus.history.ItemId;
import coterie.simulator.consensus.history.Journal;
import coterie.simulator.consensus.zab.ZabMessage.Ack;
import coterie.simulator.consensus.zab.ZabMessage.AckEpoch;
import coterie.simulator.consensus.zab.ZabMessage.Commit;
import coterie.simulator.consensus.zab.ZabMessage.NewEpoch;
import coterie.simulator.consensus.zab.ZabMessage.NewLeader;
import coterie.simulator.consensus.zab.ZabMessage.Ping;
import coterie.simulator.consensus.zab.ZabMessage.Proposal;

/**
 * The ZAB leader role: synchronisation and broadcast during one epoch. It proposes nothing until a
 * majority has adopted its whole history, which commits that history. It therefore needs no rule
 * like that of Raft's figure 8.
 */
final class ZabLeader {
    private final VoterContext seat;
    private final Journal journal;
    private final long epoch;
    private final Followers followers;

    ZabLeader(VoterContext seat, Journal journal, long epoch, EffectsBuilder turn) {
        this.seat = seat;
        this.journal = journal;
        this.epoch = epoch;
        this.followers = new Followers(seat, journal, epoch, turn);
    }

    Followers followers() {
        return followers;
    }

    /** What the follower has committed is common to both, so the rest is all that it needs. */
    void synchronise(NodeId node, AckEpoch answer, EffectsBuilder turn) {
        FollowerProgress follower =
                followers.heard(node, answer.signature(), answer.sentNanos(), turn);
        if (follower != null && follower.rewind(answer.committed(), answer.sentNanos(), turn)) {
            Checkpoint checkpoint = journal.checkpointFor(answer.committed());
            ItemId previous = checkpoint == null ? answer.committed() : checkpoint.mark().stamp();
            turn.send(
                    node,
                    new NewLeader(
                            seat.generation(),
                            epoch,
                            checkpoint,
                            previous,
                            journal.history().after(previous),
                            turn.nowNanos()));
            follower.sent(journal.last(), turn);
            follower.tell(previous);
        }
    }

    void acknowledged(NodeId node, Ack ack, EffectsBuilder turn) {
        FollowerProgress follower = followers.heard(node, ack.signature(), ack.sentNanos(), turn);
        if (follower != null) {
            follower.matches(ack.upTo());
        }
        ItemId replicated = followers.replicated();
        if (replicated != null) {
            followers.commit(replicated, turn);
        }
    }

    /**
     * Appends what waits, and sends each follower what is new to it; the counter begins again in
     * each epoch.
     */
    void broadcast(EffectsBuilder turn) {
        new AppendPlanner(seat, journal, followers)
                .append(
                        last -> new ItemId(epoch, last.term() == epoch ? last.number() + 1 : 1),
                        turn);
        followers.all(turn).forEach((node, follower) -> send(node, follower, turn));
    }

    private void send(NodeId node, FollowerProgress follower, EffectsBuilder turn) {
        ItemId sent = follower.sent();
        if (sent != null) {
            if (follower.tell(journal.committed())) {
                turn.send(node, new Commit(seat.generation(), epoch, journal.committed()));
            }
            for (HistoryItem item : journal.history().after(sent)) {
                turn.send(
                        node, new Proposal(seat.generation(), epoch, sent, item, turn.nowNanos()));
                sent = item.stamp();
                follower.sent(sent, turn);
            }
        }
        if (followers.isDue(follower, turn)) {
            turn.send(
                    node,
                    sent == null
                            ? new NewEpoch(seat.generation(), epoch, turn.nowNanos())
                            : new Ping(
                                    seat.generation(),
                                    epoch,
                                    sent,
                                    journal.committed(),
                                    turn.nowNanos()));
            follower.sent(sent, turn);
        }
    }
}
