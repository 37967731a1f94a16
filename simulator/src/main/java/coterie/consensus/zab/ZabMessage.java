package coterie.consensus.zab;

import coterie.consensus.Generation;
import coterie.consensus.LogMessage;
import coterie.consensus.Snapshot;
import coterie.consensus.history.Checkpoint;
import coterie.consensus.history.Item;
import coterie.consensus.history.Signature;
import coterie.consensus.history.Stamp;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What ZAB's processes say to each other, in the order of its phases. A zxid is a {@link Stamp}.
 */
public sealed interface ZabMessage extends LogMessage {
    @Override
    default boolean asksForVote() {
        return this instanceof Looking || this instanceof OfLeader;
    }

    /** What the leader of an epoch says, or one that wants to be. */
    sealed interface OfLeader extends ZabMessage {
        long epoch();
    }

    /** Election: the sender hears no leader, and offers itself. */
    record Looking(Generation generation, Recency recency) implements ZabMessage {}

    /** Discovery: the sender supports it, and names the last epoch that it has promised. */
    record CurrentEpoch(Generation generation, long acceptedEpoch, Signature signature)
            implements ZabMessage {}

    /** Promise to take nothing of an earlier epoch. */
    record NewEpoch(Generation generation, long epoch, long sentNanos) implements OfLeader {}

    /**
     * It is promised, and the sender waits to be synchronised.
     *
     * @param isFirst whether no other candidate has had the promise of this epoch
     */
    record AckEpoch(
            Generation generation,
            long epoch,
            boolean isFirst,
            Recency recency,
            Stamp committed,
            Signature signature,
            long sentNanos)
            implements ZabMessage {}

    /** Synchronisation: this is the leader's whole history after that transaction. */
    record NewLeader(
            Generation generation,
            long epoch,
            @Nullable Checkpoint checkpoint,
            Stamp previous,
            List<Item> items,
            long sentNanos)
            implements OfLeader {
        @Override
        public @Nullable Snapshot snapshot() {
            return checkpoint == null ? null : checkpoint.snapshot();
        }
    }

    /**
     * Broadcast: the next transaction. It names the one before, since this network is no TCP and
     * keeps no order.
     */
    record Proposal(Generation generation, long epoch, Stamp previous, Item item, long sentNanos)
            implements OfLeader {}

    /** The sender's disk has the history of this epoch up to there. */
    record Ack(Generation generation, long epoch, Stamp upTo, Signature signature, long sentNanos)
            implements ZabMessage {}

    /** Deliver all up to there. */
    record Commit(Generation generation, long epoch, Stamp upTo) implements OfLeader {}

    /** A heartbeat, which shows a follower what it has missed. */
    record Ping(Generation generation, long epoch, Stamp last, Stamp committed, long sentNanos)
            implements OfLeader {}

    /** The sender has promised this later epoch. */
    record StaleEpoch(Generation generation, long acceptedEpoch) implements ZabMessage {}
}
