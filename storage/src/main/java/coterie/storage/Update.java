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
                Fold,
                Merge,
                MergeDelta,
                Purge,
                FreeExpired,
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
     * @param written what the last such write stores, or null if there is none
     */
    default Update after(@Nullable StoredRecord written) {
        return this;
    }

    /**
     * What is to be stored.
     *
     * @param held what the replica holds now
     * @param dots where a fresh dot comes from
     */
    Change apply(RecordLookup held, DotSource dots);

    /**
     * On a hint: whether it counts towards a write's W afterwards.
     *
     * @param before whether it did before; false if there was none
     */
    default boolean countedAfter(boolean before) {
        return before;
    }

    /** The bytes of the values that it brings. */
    default long sizeBytes() {
        return 0;
    }

    /** Whether it may draw on the space that is reserved for deletes when the disk is full. */
    boolean mayUseReserve();
}
