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

    /** The latest, committed or not. */
    public Voters voters() {
        return history.last().voters();
    }

    public DiskIdentity diskIdentity() {
        return new DiskIdentity(context.incarnation(), context.enrolment().isEnrolled());
    }

    /** See {@link History#merge}; returns up to where it now equals the leader's. */
    public ItemId merge(ItemId previous, List<HistoryItem> items) {
        history = history.merge(previous, items);
        return items.isEmpty() ? previous : items.getLast().id();
    }

    public void truncateAfter(ItemId id) {
        history = history.truncateAfter(id);
    }

    /** Hands the items up to there to the learner, and returns the decisions among them. */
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
     * What a follower needs first that has the items up to there; null where all later ones are
     * still here.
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
     * Until its removal is committed a node may lead, since it may be the only one that has that
     * item. One that has learned more from others than its history holds is out of date.
     */
    public boolean canLead() {
        return (diskIdentity().isAdmittedVoter(context.self(), voters())
                        || diskIdentity()
                                .isAdmittedVoter(context.self(), history.committed().voters()))
                && !history.last().slot().next().isBefore(context.log().nextSlot());
    }

    /** A leader has spoken that is not out of date. */
    public void recordLeaderContact(NodeId leader, EffectsBuilder effects) {
        hadLeaderContact = true;
        lastLeaderContactNanos = effects.nowNanos();
        context.electionTimer().onLeaderMessage(leader, lastLeaderContactNanos);
    }

    /** Whoever has one supports no candidate, so that a node that was cut off unseats nobody. */
    public boolean hasRecentLeaderContact(EffectsBuilder effects) {
        return hadLeaderContact
                && effects.nowNanos() - lastLeaderContactNanos
                        < context.settings().electionTimeoutNanos();
    }
}
