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
    private final VoterContext context;
    private final Journal journal;
    private final long term;
    private final ItemId lastInherited;
    private final Followers followers;

    /**
     * Appends a no-op, because inherited items can be committed only through an item of the
     * leader's own term.
     */
    RaftLeader(VoterContext context, Journal journal, long term, EffectsBuilder effects) {
        this.context = context;
        this.journal = journal;
        this.term = term;
        this.lastInherited = journal.last();
        this.followers = new Followers(context, journal, term, effects);
        journal.merge(
                lastInherited, List.of(new HistoryItem(successor(lastInherited), null, null)));
    }

    Followers followers() {
        return followers;
    }

    private ItemId successor(ItemId last) {
        return new ItemId(term, last.number() + 1);
    }

    void onAppended(NodeId from, Appended response, EffectsBuilder effects) {
        FollowerProgress follower =
                followers.recordResponse(
                        from, response.diskIdentity(), response.sentNanos(), effects);
        if (follower == null) {
            return;
        }
        if (response.matches()) {
            follower.advanceMatched(response.upTo());
        } else {
            follower.rewind(response.upTo(), response.sentNanos(), effects);
        }
        // An earlier term's item may be overwritten although a majority has it (figure 8).
        ItemId replicated = followers.lastReplicatedByMajority();
        if (replicated != null && replicated.term() == term) {
            followers.commit(replicated, effects);
        }
    }

    /**
     * Appends pending proposals, and sends each follower its new items without waiting for
     * responses.
     */
    void replicate(EffectsBuilder effects) {
        new AppendPlanner(context, journal, followers).appendReadyItems(this::successor, effects);
        followers
                .progressByNode(effects)
                .forEach((node, follower) -> replicate(node, follower, effects));
    }

    private void replicate(NodeId node, FollowerProgress follower, EffectsBuilder effects) {
        ItemId previous = Objects.requireNonNullElse(follower.lastSent(), lastInherited);
        Checkpoint checkpoint = journal.checkpointFor(previous);
        if (checkpoint != null) {
            effects.send(
                    node,
                    new InstallSnapshot(
                            context.generation(), term, checkpoint, effects.nowNanos()));
            follower.recordSent(checkpoint.position().id(), effects);
        } else if (follower.advanceAnnouncedCommit(journal.committed())
                || previous.isBefore(journal.last())
                || followers.isHeartbeatDue(follower, effects)) {
            List<HistoryItem> items = batchAfter(previous);
            effects.send(
                    node,
                    new AppendEntries(
                            context.generation(),
                            term,
                            previous,
                            items,
                            journal.committed(),
                            effects.nowNanos()));
            follower.recordSent(items.isEmpty() ? previous : items.getLast().id(), effects);
        }
    }

    private List<HistoryItem> batchAfter(ItemId previous) {
        List<HistoryItem> batch = new ArrayList<>();
        long bytes = 0;
        for (HistoryItem item : journal.history().itemsAfter(previous)) {
            Entry entry = item.entry();
            bytes += entry == null ? Entry.OVERHEAD_BYTES : entry.sizeBytes();
            if (bytes > context.settings().batchBytes() && !batch.isEmpty()) {
                break;
            }
            batch.add(item);
        }
        return List.copyOf(batch);
    }
}
