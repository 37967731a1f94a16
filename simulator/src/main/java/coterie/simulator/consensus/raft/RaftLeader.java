package coterie.simulator.consensus.raft;

import coterie.consensus.Entry;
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
import coterie.simulator.consensus.raft.RaftMessage.AppendEntries;
import coterie.simulator.consensus.raft.RaftMessage.Appended;
import coterie.simulator.consensus.raft.RaftMessage.InstallSnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** The Raft leader role, which replicates its history during one term (§5.3). */
final class RaftLeader {
    private final VoterContext seat;
    private final Journal journal;
    private final long term;
    private final ItemId inherited;
    private final Followers followers;

    /**
     * It begins with a no-op, since only an item of its own term can commit what it has inherited.
     */
    RaftLeader(VoterContext seat, Journal journal, long term, EffectsBuilder turn) {
        this.seat = seat;
        this.journal = journal;
        this.term = term;
        this.inherited = journal.last();
        this.followers = new Followers(seat, journal, term, turn);
        journal.merge(inherited, List.of(new HistoryItem(successor(inherited), null, null)));
    }

    Followers followers() {
        return followers;
    }

    private ItemId successor(ItemId last) {
        return new ItemId(term, last.number() + 1);
    }

    void appended(NodeId from, Appended answer, EffectsBuilder turn) {
        FollowerProgress follower =
                followers.heard(from, answer.signature(), answer.sentNanos(), turn);
        if (follower == null) {
            return;
        }
        if (answer.matches()) {
            follower.matches(answer.upTo());
        } else {
            follower.rewind(answer.upTo(), answer.sentNanos(), turn);
        }
        // An earlier term's item may be overwritten although a majority has it (figure 8).
        ItemId replicated = followers.replicated();
        if (replicated != null && replicated.term() == term) {
            followers.commit(replicated, turn);
        }
    }

    /**
     * Appends what waits, and sends each follower what is new to it, without waiting for answers.
     */
    void replicate(EffectsBuilder turn) {
        new AppendPlanner(seat, journal, followers).append(this::successor, turn);
        followers.all(turn).forEach((node, follower) -> replicate(node, follower, turn));
    }

    private void replicate(NodeId node, FollowerProgress follower, EffectsBuilder turn) {
        ItemId previous = Objects.requireNonNullElse(follower.sent(), inherited);
        Checkpoint checkpoint = journal.checkpointFor(previous);
        if (checkpoint != null) {
            turn.send(
                    node,
                    new InstallSnapshot(seat.generation(), term, checkpoint, turn.nowNanos()));
            follower.sent(checkpoint.mark().stamp(), turn);
        } else if (follower.tell(journal.committed())
                || previous.isBefore(journal.last())
                || followers.isDue(follower, turn)) {
            List<HistoryItem> items = batchAfter(previous);
            turn.send(
                    node,
                    new AppendEntries(
                            seat.generation(),
                            term,
                            previous,
                            items,
                            journal.committed(),
                            turn.nowNanos()));
            follower.sent(items.isEmpty() ? previous : items.getLast().stamp(), turn);
        }
    }

    private List<HistoryItem> batchAfter(ItemId previous) {
        List<HistoryItem> batch = new ArrayList<>();
        long bytes = 0;
        for (HistoryItem item : journal.history().after(previous)) {
            Entry entry = item.entry();
            bytes += entry == null ? Entry.OVERHEAD_BYTES : entry.sizeBytes();
            if (bytes > seat.settings().batchBytes() && !batch.isEmpty()) {
                break;
            }
            batch.add(item);
        }
        return List.copyOf(batch);
    }
}
