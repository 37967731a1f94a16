package coterie.simulator.consensus.raft;

import coterie.consensus.Generation;
import coterie.consensus.LogMessage;
import coterie.consensus.Snapshot;
import coterie.simulator.consensus.history.Checkpoint;
import coterie.simulator.consensus.history.DiskIdentity;
import coterie.simulator.consensus.history.HistoryItem;
import coterie.simulator.consensus.history.ItemId;
import java.util.List;

/** The messages between Raft servers. */
public sealed interface RaftMessage extends LogMessage {
    /** The sender's term or, in a pre-vote, the term that the candidate would start. */
    long term();

    /** Whether it belongs to a pre-vote, which changes nothing (Ongaro's thesis, §9.6). */
    default boolean isPreVote() {
        return false;
    }

    @Override
    default boolean isVoteRequest() {
        return this instanceof RequestVote
                || this instanceof AppendEntries
                || this instanceof InstallSnapshot;
    }

    /** A candidate's request for a vote, with the identifier of its last item. */
    record RequestVote(Generation generation, long term, boolean isPreVote, ItemId last)
            implements RaftMessage {}

    /** A granted vote, which is already durable. A voter that denies its vote does not respond. */
    record Vote(Generation generation, long term, boolean isPreVote, DiskIdentity diskIdentity)
            implements RaftMessage {}

    /** Items to append after {@code previous}. Without items it is a heartbeat. */
    record AppendEntries(
            Generation generation,
            long term,
            ItemId previous,
            List<HistoryItem> items,
            ItemId committed,
            long sentNanos)
            implements RaftMessage {}

    /** A snapshot for a follower that needs items which the leader has truncated (§7). */
    record InstallSnapshot(Generation generation, long term, Checkpoint checkpoint, long sentNanos)
            implements RaftMessage {
        @Override
        public Snapshot snapshot() {
            return checkpoint.snapshot();
        }
    }

    /**
     * The response to {@link AppendEntries} or {@link InstallSnapshot}.
     *
     * @param upTo the last matching item on the follower's disk or, if it lacks the previous item,
     *     its last committed one
     */
    record Appended(
            Generation generation,
            long term,
            boolean matches,
            ItemId upTo,
            DiskIdentity diskIdentity,
            long sentNanos)
            implements RaftMessage {}

    /** Rejects a request from a term before this one. */
    record StaleTerm(Generation generation, long term) implements RaftMessage {}
}
