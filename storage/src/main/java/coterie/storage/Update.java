package coterie.storage;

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
                MapWrite,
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
     * What this comes to in a commit in which a write stands before it.
     *
     * @param precedingRecord what the last such write stores, or null if there is none
     */
    default Update resolve(@Nullable StoredRecord precedingRecord) {
        return this;
    }

    /**
     * What is to be stored.
     *
     * @param current what the replica holds now
     * @param dotSource where a fresh dot comes from
     */
    Change apply(RecordLookup current, DotSource dotSource);

    /**
     * On a hint: whether it counts towards a write's W afterwards.
     *
     * @param wasCounted whether it did before; false if there was none
     */
    default boolean countsTowardsQuorum(boolean wasCounted) {
        return wasCounted;
    }

    /** The bytes of the values that it brings. */
    default long sizeBytes() {
        return 0;
    }

    /** Whether it may draw on the space that is reserved for deletes when the disk is full. */
    boolean canUseReservedSpace();
}
