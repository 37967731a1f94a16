package coterie.storage.row;

import org.jspecify.annotations.Nullable;

/**
 * Recognises the register rows of deleted keys for the storage engine, to which rows are opaque.
 * The engine caches the results, so all scans must pass the same pure functions.
 */
public interface RegisterTombstones {

    /**
     * Returns a number that changes whenever a change of the partition-wide row may alter which of
     * the other rows count as deleted. Scans ignore the runs that were cached under another number.
     */
    long generation(RegisterRow partitionRow);

    /**
     * Returns the stamp of a tombstone, {@link Stamp#NONE} if the row is equivalent to no row, or
     * null if it must not be part of a {@code DeletedRun}.
     */
    @Nullable Stamp stampIfDeleted(long generation, RegisterRow.Present row);

    /** Returns what a row that is not a tombstone counts towards the size of its page. */
    default long uncompressedBytes(RegisterRow row) {
        return row.sizeBytes();
    }
}
