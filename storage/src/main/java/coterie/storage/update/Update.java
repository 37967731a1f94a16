package coterie.storage.update;

import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.version.Dot;
import org.jspecify.annotations.Nullable;

/**
 * A read-modify-write operation on one slot, applied to its current contents inside a storage
 * transaction.
 *
 * <p>It must be a pure function of its arguments. The engine may apply it again if a transaction
 * aborts before any of its results were exposed.
 */
public sealed interface Update
        permits CoordinatedWrite,
                Merge.Touch,
                MapWrite,
                CoordinatedWrite.Restore,
                FoldCounters,
                Merge,
                MergeDelta,
                Purge,
                ExpireValues,
                DropRecord,
                StoreHint,
                StoreWriteAsHint,
                RemoveDeliveredHint,
                ExpireHint,
                MarkHintExpirable,
                DiscardCorruptHint {

    /**
     * Returns the update to apply, given the result of an earlier write in the same commit.
     *
     * @param precedingRecord the record stored by the latest such write, or null if there is none
     */
    default Update resolve(@Nullable StoredRecord precedingRecord) {
        return this;
    }

    /**
     * Computes the change to store.
     *
     * @param current the slot's current contents
     * @param dotSource the source of new dots
     */
    Change apply(RecordLookup current, DotSource dotSource);

    /**
     * Whether the update is certain to replace a record's only value if it has this dot, or else to
     * be rejected. The bytes of such a value are not copied out of the storage.
     */
    default boolean replaces(Dot dot) {
        return false;
    }

    /**
     * For an update of a hint, returns whether the resulting hint counts towards a write's W.
     *
     * @param wasCounted whether the existing hint counted, or false if there was none
     */
    default boolean countsTowardsQuorum(boolean wasCounted) {
        return wasCounted;
    }

    /** Returns the size of the values that this update carries. */
    default long sizeBytes() {
        return 0;
    }

    /**
     * Whether this update may use the disk space reserved for deletes when the disk is nearly full.
     */
    boolean canUseReservedSpace();
}
