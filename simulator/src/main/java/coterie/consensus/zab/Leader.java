package coterie.consensus.zab;

import coterie.consensus.history.Agenda;
import coterie.consensus.history.Checkpoint;
import coterie.consensus.history.Followers;
import coterie.consensus.history.Item;
import coterie.consensus.history.Journal;
import coterie.consensus.history.Progress;
import coterie.consensus.history.Stamp;
import coterie.consensus.member.Seat;
import coterie.consensus.member.Turn;
import coterie.consensus.zab.ZabMessage.Ack;
import coterie.consensus.zab.ZabMessage.AckEpoch;
import coterie.consensus.zab.ZabMessage.Commit;
import coterie.consensus.zab.ZabMessage.NewEpoch;
import coterie.consensus.zab.ZabMessage.NewLeader;
import coterie.consensus.zab.ZabMessage.Ping;
import coterie.consensus.zab.ZabMessage.Proposal;
import coterie.ring.NodeId;

/**
 * The ZAB leader role: synchronisation and broadcast during one epoch. It proposes nothing until a
 * majority has adopted its whole history, which commits that history. It therefore needs no rule
 * like that of Raft's figure 8.
 */
final class Leader {
    private final Seat seat;
    private final Journal journal;
    private final long epoch;
    private final Followers followers;

    Leader(Seat seat, Journal journal, long epoch, Turn turn) {
        this.seat = seat;
        this.journal = journal;
        this.epoch = epoch;
        this.followers = new Followers(seat, journal, epoch, turn);
    }

    Followers followers() {
        return followers;
    }

    /** What the follower has committed is common to both, so the rest is all that it needs. */
    void synchronise(NodeId node, AckEpoch answer, Turn turn) {
        Progress follower = followers.heard(node, answer.signature(), answer.sentNanos(), turn);
        if (follower != null && follower.rewind(answer.committed(), answer.sentNanos(), turn)) {
            Checkpoint checkpoint = journal.checkpointFor(answer.committed());
            Stamp previous = checkpoint == null ? answer.committed() : checkpoint.mark().stamp();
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

    void acknowledged(NodeId node, Ack ack, Turn turn) {
        Progress follower = followers.heard(node, ack.signature(), ack.sentNanos(), turn);
        if (follower != null) {
            follower.matches(ack.upTo());
        }
        Stamp replicated = followers.replicated();
        if (replicated != null) {
            followers.commit(replicated, turn);
        }
    }

    /**
     * Appends what waits, and sends each follower what is new to it; the counter begins again in
     * each epoch.
     */
    void broadcast(Turn turn) {
        new Agenda(seat, journal, followers)
                .append(
                        last -> new Stamp(epoch, last.term() == epoch ? last.number() + 1 : 1),
                        turn);
        followers.all(turn).forEach((node, follower) -> send(node, follower, turn));
    }

    private void send(NodeId node, Progress follower, Turn turn) {
        Stamp sent = follower.sent();
        if (sent != null) {
            if (follower.tell(journal.committed())) {
                turn.send(node, new Commit(seat.generation(), epoch, journal.committed()));
            }
            for (Item item : journal.history().after(sent)) {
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
