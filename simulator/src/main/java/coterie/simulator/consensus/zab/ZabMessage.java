package coterie.simulator.consensus.zab;

import coterie.consensus.Generation;
import coterie.consensus.LogMessage;
import coterie.consensus.Snapshot;
import coterie.simulator.consensus.history.Checkpoint;
import coterie.simulator.consensus.history.DiskIdentity;
import coterie.simulator.consensus.history.HistoryItem;
import coterie.simulator.consensus.history.ItemId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The messages between ZAB processes, in the order of the protocol's phases. {@link ItemId}
 * represents ZAB's transaction id (zxid).
 */
public sealed interface ZabMessage extends LogMessage {
    @Override
    default boolean isVoteRequest() {
        return this instanceof Looking || this instanceof LeaderMessage;
    }

    /** A message from the leader or prospective leader of an epoch. */
    sealed interface LeaderMessage extends ZabMessage {
        long epoch();
    }

    /** Election: the sender hears from no leader, and stands as a candidate. */
    record Looking(Generation generation, Recency recency) implements ZabMessage {}

    /**
     * Discovery: the sender supports the candidate, and reports the last epoch that it has
     * promised.
     */
    record CurrentEpoch(Generation generation, long acceptedEpoch, DiskIdentity diskIdentity)
            implements ZabMessage {}

    /** Asks for a promise to accept nothing from an earlier epoch. */
    record NewEpoch(Generation generation, long epoch, long sentNanos) implements LeaderMessage {}

    /**
     * The sender has promised the epoch and awaits synchronisation.
     *
     * @param isPromisedToRecipient whether the sender has promised this epoch to no other candidate
     */
    record AckEpoch(
            Generation generation,
            long epoch,
            boolean isPromisedToRecipient,
            Recency recency,
            ItemId committed,
            DiskIdentity diskIdentity,
            long sentNanos)
            implements ZabMessage {}

    /** Synchronisation: the leader's whole history after {@code previous}. */
    record NewLeader(
            Generation generation,
            long epoch,
            @Nullable Checkpoint checkpoint,
            ItemId previous,
            List<HistoryItem> items,
            long sentNanos)
            implements LeaderMessage {
        @Override
        public @Nullable Snapshot snapshot() {
            return checkpoint == null ? null : checkpoint.snapshot();
        }
    }

    /**
     * Broadcast: the next transaction. It names its predecessor because this network, unlike TCP,
     * reorders messages.
     */
    record Proposal(
            Generation generation, long epoch, ItemId previous, HistoryItem item, long sentNanos)
            implements LeaderMessage {}

    /** The sender has durably stored this epoch's history up to {@code upTo}. */
    record Ack(
            Generation generation,
            long epoch,
            ItemId upTo,
            DiskIdentity diskIdentity,
            long sentNanos)
            implements ZabMessage {}

    /** Tells a follower to deliver all transactions up to {@code upTo}. */
    record Commit(Generation generation, long epoch, ItemId upTo) implements LeaderMessage {}

    /** A heartbeat, which shows a follower what it has missed. */
    record Ping(Generation generation, long epoch, ItemId last, ItemId committed, long sentNanos)
            implements LeaderMessage {}

    /** The sender has promised this later epoch. */
    record StaleEpoch(Generation generation, long acceptedEpoch) implements ZabMessage {}
}
