package coterie.replication.repair.hint;

import coterie.replication.api.Lag;
import coterie.replication.shard.Environment;
import coterie.replication.shard.Event;
import coterie.replication.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.PendingRepair;
import coterie.storage.PendingRepairChange;
import coterie.storage.Slot;
import coterie.storage.StoreHint;
import coterie.storage.StoredRecord;
import coterie.storage.UpdateOutcome;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Stores hints for the primaries that have not acknowledged a write whose client already has its
 * response.
 */
public final class HintWriter {

    /** A pending repair that is not durable after this time is recorded again. */
    public static final long RECORD_REPAIR_TIMEOUT_NANOS = 5_000_000_000L;

    private final ShardContext shard;
    private final Set<PendingRepair> repairsBeingRecorded = new TreeSet<>();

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
        PartitionId partition = shard.rings().partitionOf(key);
        PendingRepair pendingRepair =
                new PendingRepair(partition, primary, PendingRepair.Reason.MISSED_HINT);
        // A pending repair that is still being written commits after this failure, so it covers
        // this hint too.
        if (repairsBeingRecorded.add(pendingRepair)) {
            shard.recordEvent(Event.HINT_NOT_STORED);
            markUntilDurable(pendingRepair);
        }
    }

    private void markUntilDurable(PendingRepair repair) {
        Environment.Timer retry =
                shard.environment()
                        .schedule(RECORD_REPAIR_TIMEOUT_NANOS, () -> markUntilDurable(repair));
        shard.engine()
                .updatePendingRepairs(
                        new PendingRepairChange.MarkPending(repair),
                        () -> {
                            retry.cancel();
                            repairsBeingRecorded.remove(repair);
                        });
    }

    /** Reports the missed writes that the disk does not record yet. */
    public void reportLag(Consumer<Lag> lags) {
        repairsBeingRecorded.forEach(
                repair -> lags.accept(Lag.ofNanos(repair.peer(), Lag.Kind.ORDINARY, 0)));
    }
}
