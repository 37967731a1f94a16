package coterie.simulator.consensus.history;

import coterie.consensus.Entry;
import coterie.consensus.Voters;
import coterie.consensus.member.EffectsBuilder;
import coterie.consensus.member.VoterContext;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Holds a node's current {@link History}, and passes its committed items to the learner. */
public final class Journal {
    private final VoterContext context;
    private History history;
    private long lastLeaderContactNanos;
    private boolean hadLeaderContact;

    public Journal(VoterContext context, History storedHistory) {
        this.context = context;
        this.history = storedHistory;
    }

    public History history() {
        return history;
    }

    public ItemId last() {
        return history.last().id();
    }

    public ItemId committed() {
        return history.committed().id();
    }

    /** The latest voters, whether or not their change is committed. */
    public Voters voters() {
        return history.last().voters();
    }

    public DiskIdentity diskIdentity() {
        return new DiskIdentity(context.incarnation(), context.enrolment().isEnrolled());
    }

    /**
     * See {@link History#merge}. Returns the last item that is now known to match the leader's
     * history.
     */
    public ItemId merge(ItemId previous, List<HistoryItem> items) {
        history = history.merge(previous, items);
        return items.isEmpty() ? previous : items.getLast().id();
    }

    public void truncateAfter(ItemId id) {
        history = history.truncateAfter(id);
    }

    /**
     * Commits the items up to the given one, passes their decisions to the learner, and returns
     * those decisions.
     */
    public List<Inform> commit(ItemId upTo, EffectsBuilder effects) {
        List<Inform> decisions = new ArrayList<>();
        for (HistoryItem item : history.itemsAfter(committed())) {
            if (upTo.isBefore(item.id())) {
                break;
            }
            HistoryPosition position = history.committed().after(item);
            history = history.commit(position, context.settings().retainedEntries());
            Entry decision = item.decision();
            if (decision != null) {
                context.learner().learnAt(position.slot(), decision, effects);
                decisions.add(new Inform(context.generation(), position.slot(), decision));
            }
        }
        return decisions;
    }

    /**
     * Returns the snapshot that a follower at this position needs, or null if all later items are
     * still in the history.
     */
    public @Nullable Checkpoint checkpointFor(ItemId followerLast) {
        return followerLast.isBefore(history.base().id())
                ? new Checkpoint(history.committed(), context.learner().snapshot())
                : null;
    }

    public void install(Checkpoint checkpoint, EffectsBuilder effects) {
        if (committed().isBefore(checkpoint.position().id())) {
            context.learner().installIfNewer(checkpoint.snapshot(), effects);
            history = history.skipTo(checkpoint.position());
        }
    }

    /**
     * A node may lead until its removal is committed, since it may be the only node with that item.
     * It may not lead if it has learned slots beyond its own history, because that history is
     * outdated.
     */
    public boolean canLead() {
        return (diskIdentity().isAdmittedVoter(context.self(), voters())
                        || diskIdentity()
                                .isAdmittedVoter(context.self(), history.committed().voters()))
                && !history.last().slot().next().isBefore(context.log().nextSlot());
    }

    /** Records a message from the leader of the current term. */
    public void recordLeaderContact(NodeId leader, EffectsBuilder effects) {
        hadLeaderContact = true;
        lastLeaderContactNanos = effects.nowNanos();
        context.electionTimer().onLeaderMessage(leader, lastLeaderContactNanos);
    }

    /**
     * Whether a leader was in contact recently. If so, the node supports no candidate, so that a
     * node returning from a partition cannot depose the leader.
     */
    public boolean hasRecentLeaderContact(EffectsBuilder effects) {
        return hadLeaderContact
                && effects.nowNanos() - lastLeaderContactNanos
                        < context.settings().electionTimeoutNanos();
    }
}
