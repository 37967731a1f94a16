package coterie.consensus.raft;

import coterie.consensus.Generation;
import coterie.consensus.LogMessage;
import coterie.consensus.Snapshot;
import coterie.consensus.history.Checkpoint;
import coterie.consensus.history.Item;
import coterie.consensus.history.Signature;
import coterie.consensus.history.Stamp;
import java.util.List;

/** What Raft's servers say to each other. */
public sealed interface RaftMessage extends LogMessage {
    /** The sender's; in a pre-vote the one that the candidate would take. */
    long term();

    /** Whether it belongs to a pre-vote, which changes nothing (Ongaro's thesis, §9.6). */
    default boolean isPre() {
        return false;
    }

    @Override
    default boolean asksForVote() {
        return this instanceof RequestVote
                || this instanceof AppendEntries
                || this instanceof InstallSnapshot;
    }

    /** A candidate asks, and names its last item. */
    record RequestVote(Generation generation, long term, boolean isPre, Stamp last)
            implements RaftMessage {}

    /** The vote is given, and on disk; a voter that does not give it says nothing. */
    record Vote(Generation generation, long term, boolean isPre, Signature signature)
            implements RaftMessage {}

    /** These items follow that one; without items it is a heartbeat. */
    record AppendEntries(
            Generation generation,
            long term,
            Stamp previous,
            List<Item> items,
            Stamp committed,
            long sentNanos)
            implements RaftMessage {}

    /** The items that the follower lacks are gone (§7). */
    record InstallSnapshot(Generation generation, long term, Checkpoint checkpoint, long sentNanos)
            implements RaftMessage {
        @Override
        public Snapshot snapshot() {
            return checkpoint.snapshot();
        }
    }

    /**
     * The answer to either.
     *
     * @param upTo how far the follower's disk matches; where it lacks the previous item, its last
     *     committed one
     */
    record Appended(
            Generation generation,
            long term,
            boolean matches,
            Stamp upTo,
            Signature signature,
            long sentNanos)
            implements RaftMessage {}

    /** The question was of an earlier term than this one. */
    record StaleTerm(Generation generation, long term) implements RaftMessage {}
}
