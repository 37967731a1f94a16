package coterie.storage;

import coterie.storage.row.PendingRepair;
import java.util.List;

/** A change to a shard's pending repairs. */
public sealed interface PendingRepairChange {

    /** Marks a repair as pending from this commit on. */
    record MarkPending(PendingRepair pendingRepair) implements PendingRepairChange {}

    /**
     * Clears a pending repair after a repair session. The repair stays pending if a later commit
     * marked it again.
     *
     * @param asOfCommit the number of the last commit that the session covered
     */
    record MarkRepaired(PendingRepair pendingRepair, long asOfCommit)
            implements PendingRepairChange {}

    /**
     * Records the repairs that a possible data loss requires, and clears the shard's data-loss
     * flag. Both happen in one commit, so that a crash cannot separate them.
     */
    record AcknowledgeLostWrites(List<PendingRepair> pendingRepairs)
            implements PendingRepairChange {}

    /**
     * Records that the shard has lost data, because peers remember a later state of it. The shard
     * takes a new incarnation, and sets its data-loss flag until the loss is acknowledged.
     */
    record RecordRollback() implements PendingRepairChange {}
}
