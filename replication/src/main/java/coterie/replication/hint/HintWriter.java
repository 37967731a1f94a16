package coterie.replication.hint;

import coterie.cluster.environment.Event;
import coterie.cluster.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.row.StoredRecord;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import coterie.storage.update.UpdateOutcome;

/**
 * Stores hints for the primaries that have not acknowledged a write whose client already has its
 * response.
 */
public final class HintWriter {

    private final ShardContext shard;

    public HintWriter(ShardContext shard) {
        this.shard = shard;
    }

    /** Stores the record as a hint for a primary that has not acknowledged it. */
    public void store(NodeId primary, Key key, StoredRecord record) {
        if (shard.areHintsEnabled()) {
            shard.recordEvent(Event.HINT_STORED);
            StoreHint hint = new StoreHint(record.toReplicated(), false);
            shard.engine()
                    .update(
                            new Slot.Hint(primary, key),
                            hint,
                            outcome -> {
                                if (!(outcome instanceof UpdateOutcome.Durable)) {
                                    recordPendingRepair(primary, key);
                                }
                            });
        } else if (shard.tracksLagOf(primary)) {
            recordPendingRepair(primary, key);
        }
    }

    /** Records that the primary needs anti-entropy repair, because its hint could not be stored. */
    private void recordPendingRepair(NodeId primary, Key key) {
        if (shard.trust().onWriteMissed(primary, key)) {
            shard.recordEvent(Event.HINT_NOT_STORED);
        }
    }
}
