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
    private final VoterContext seat;
    private History history;
    private long leaderHeardNanos;
    private boolean hasHeardLeader;

    public Journal(VoterContext seat, History found) {
        this.seat = seat;
        this.history = found;
    }

    public History history() {
        return history;
    }

    public ItemId last() {
        return history.last().stamp();
    }

    public ItemId committed() {
        return history.committed().stamp();
    }

    /** The latest, committed or not. */
    public Voters voters() {
        return history.last().voters();
    }

    public DiskIdentity signature() {
        return new DiskIdentity(seat.incarnation(), seat.enrolment().isEnrolled());
    }

    /** See {@link History#merge}; returns up to where it now equals the leader's. */
    public ItemId merge(ItemId previous, List<HistoryItem> items) {
        history = history.merge(previous, items);
        return items.isEmpty() ? previous : items.getLast().stamp();
    }

    public void cutAfter(ItemId stamp) {
        history = history.cutAfter(stamp);
    }

    /** Hands the items up to there to the learner, and returns the decisions among them. */
    public List<Inform> commit(ItemId upTo, EffectsBuilder turn) {
        List<Inform> decisions = new ArrayList<>();
        for (HistoryItem item : history.after(committed())) {
            if (upTo.isBefore(item.stamp())) {
                break;
            }
            HistoryPosition mark = history.committed().after(item);
            history = history.commit(mark, seat.settings().keptEntries());
            Entry decision = item.decision();
            if (decision != null) {
                seat.learner().learnAt(mark.slot(), decision, turn);
                decisions.add(new Inform(seat.generation(), mark.slot(), decision));
            }
        }
        return decisions;
    }

    /**
     * What a follower needs first that has the items up to there; null where all later ones are
     * still here.
     */
    public @Nullable Checkpoint checkpointFor(ItemId had) {
        return had.isBefore(history.base().stamp())
                ? new Checkpoint(history.committed(), seat.learner().snapshot())
                : null;
    }

    public void install(Checkpoint checkpoint, EffectsBuilder turn) {
        if (committed().isBefore(checkpoint.mark().stamp())) {
            seat.learner().leapTo(checkpoint.snapshot(), turn);
            history = history.leapTo(checkpoint.mark());
        }
    }

    /**
     * Until its removal is committed a node may lead, since it may be the only one that has that
     * item. One that has learned more from others than its history holds is out of date.
     */
    public boolean mayLead() {
        return (signature().counts(seat.self(), voters())
                        || signature().counts(seat.self(), history.committed().voters()))
                && !history.last().slot().next().isBefore(seat.log().next());
    }

    /** A leader has spoken that is not out of date. */
    public void heard(NodeId leader, EffectsBuilder turn) {
        hasHeardLeader = true;
        leaderHeardNanos = turn.nowNanos();
        seat.leadership().heard(leader, leaderHeardNanos);
    }

    /** Whoever has one supports no candidate, so that a node that was cut off unseats nobody. */
    public boolean hasLeader(EffectsBuilder turn) {
        return hasHeardLeader
                && turn.nowNanos() - leaderHeardNanos < seat.settings().silenceNanos();
    }
}
