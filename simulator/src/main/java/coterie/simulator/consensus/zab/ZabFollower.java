package coterie.simulator.consensus.zab;

import coterie.consensus.member.EffectsBuilder;
import coterie.consensus.member.LogEvent;
import coterie.consensus.member.StateWrite;
import coterie.consensus.member.VoterContext;
import coterie.ring.NodeId;
import coterie.simulator.consensus.history.Checkpoint;
import coterie.simulator.consensus.history.HistoryItem;
import coterie.simulator.consensus.history.ItemId;
import coterie.simulator.consensus.history.Journal;
import coterie.simulator.consensus.zab.ZabMessage.Ack;
import coterie.simulator.consensus.zab.ZabMessage.AckEpoch;
import coterie.simulator.consensus.zab.ZabMessage.Commit;
import coterie.simulator.consensus.zab.ZabMessage.CurrentEpoch;
import coterie.simulator.consensus.zab.ZabMessage.Looking;
import coterie.simulator.consensus.zab.ZabMessage.NewEpoch;
import coterie.simulator.consensus.zab.ZabMessage.NewLeader;
import coterie.simulator.consensus.zab.ZabMessage.OfLeader;
import coterie.simulator.consensus.zab.ZabMessage.Ping;
import coterie.simulator.consensus.zab.ZabMessage.Proposal;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Maintains a ZAB process's persistent state, in every role. It promises each epoch once, and
 * adopts a leader's whole history before it accepts any of that leader's proposals.
 */
final class ZabFollower {
    private final VoterContext seat;
    private final Journal journal;
    private long acceptedEpoch;
    private @Nullable NodeId promisedTo;
    private long currentEpoch;
    private ZabState saved;

    ZabFollower(VoterContext seat, Journal journal, ZabState found) {
        this.seat = seat;
        this.journal = journal;
        this.acceptedEpoch = found.acceptedEpoch();
        this.promisedTo = found.promisedTo();
        this.currentEpoch = found.currentEpoch();
        this.saved = found;
    }

    long acceptedEpoch() {
        return acceptedEpoch;
    }

    Recency recency() {
        return new Recency(currentEpoch, journal.last());
    }

    void support(NodeId candidate, Looking offer, EffectsBuilder turn) {
        if (journal.hasLeader(turn) || offer.recency().isBehind(recency())) {
            turn.mark(LogEvent.BALLOT_REFUSED);
        } else {
            turn.send(
                    candidate,
                    new CurrentEpoch(seat.generation(), acceptedEpoch, journal.signature()));
        }
    }

    void promise(long later, @Nullable NodeId candidate, EffectsBuilder turn) {
        acceptedEpoch = later;
        promisedTo = candidate;
        seat.leadership().postpone(turn.nowNanos());
        save(turn);
    }

    /** Takes a message of the epoch that it has promised. */
    void follow(NodeId leader, OfLeader message, EffectsBuilder turn) {
        switch (message) {
            case NewEpoch offer -> ackEpoch(leader, offer.sentNanos(), turn);
            case NewLeader start -> synchronise(leader, start, turn);
            case Proposal proposal ->
                    accept(
                            leader,
                            proposal.previous(),
                            List.of(proposal.item()),
                            proposal.sentNanos(),
                            turn);
            case Commit commit -> deliver(commit.upTo(), turn);
            case Ping ping -> {
                deliver(ping.committed(), turn);
                accept(leader, ping.last(), List.of(), ping.sentNanos(), turn);
            }
        }
        save(turn);
    }

    private void ackEpoch(NodeId leader, long sentNanos, EffectsBuilder turn) {
        turn.send(
                leader,
                new AckEpoch(
                        seat.generation(),
                        acceptedEpoch,
                        leader.equals(promisedTo),
                        recency(),
                        journal.committed(),
                        journal.signature(),
                        sentNanos));
    }

    /**
     * History and epoch reach the disk in one write: the epoch alone would make an old history pass
     * for the latest.
     */
    private void synchronise(NodeId leader, NewLeader start, EffectsBuilder turn) {
        Checkpoint checkpoint = start.checkpoint();
        if (checkpoint != null) {
            journal.install(checkpoint, turn);
        }
        if (!isSynchronised() && journal.history().has(start.previous())) {
            journal.cutAfter(journal.merge(start.previous(), start.items()));
            currentEpoch = acceptedEpoch;
        }
        accept(leader, start.previous(), start.items(), start.sentNanos(), turn);
    }

    /** Its own history is that of the epoch which it has won. */
    void lead(EffectsBuilder turn) {
        currentEpoch = acceptedEpoch;
        save(turn);
    }

    private boolean isSynchronised() {
        return currentEpoch == acceptedEpoch;
    }

    /**
     * After a gap it asks to be synchronised again, as ZooKeeper's follower does after a broken
     * connection.
     */
    private void accept(
            NodeId leader,
            ItemId previous,
            List<HistoryItem> items,
            long sentNanos,
            EffectsBuilder turn) {
        journal.heard(leader, turn);
        if (isSynchronised() && journal.history().has(previous)) {
            journal.merge(previous, items);
            turn.send(
                    leader,
                    new Ack(
                            seat.generation(),
                            currentEpoch,
                            journal.last(),
                            journal.signature(),
                            sentNanos));
        } else {
            ackEpoch(leader, sentNanos, turn);
        }
    }

    private void deliver(ItemId upTo, EffectsBuilder turn) {
        if (isSynchronised()) {
            journal.commit(upTo, turn);
        }
    }

    void save(EffectsBuilder turn) {
        ZabState state = new ZabState(acceptedEpoch, promisedTo, currentEpoch, journal.history());
        if (!state.equals(saved)) {
            saved = state;
            turn.persist(new StateWrite.Voted(state));
        }
    }
}
