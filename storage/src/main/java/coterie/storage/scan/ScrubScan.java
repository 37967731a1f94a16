package coterie.storage.scan;

import coterie.ring.Key;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request for one step of checking a table. Corruption beyond single values stops the shard; see
 * {@code StorageEngine.corruption}.
 *
 * @param from the inclusive start key
 * @param end the key at which a check of records ends at the latest, or null
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record ScrubScan(Action action, ShardTable table, byte[] from, byte @Nullable [] end)
        implements TableScan<ScrubScan.Result> {

    /** A step ends at this many rows, or at {@link #STEP_BYTES}. */
    public static final int STEP_ROWS = 512;

    public static final long STEP_BYTES = 256L << 10;

    /** What a step does. */
    public enum Action {
        /** Checks only the structure of the file. */
        CHECK_PAGES,
        /**
         * Also compares rows with their checksums, or with their indexes until all have checksums.
         * Consecutive steps compare the records of each whole partition with its Merkle trees.
         */
        CHECK_ROWS,
        /**
         * Checks the table's next rows that have no checksums, and adds them. Ignores the start
         * key.
         */
        ADD_CHECKSUMS
    }

    /** The first step for a table. */
    public ScrubScan(Action action, ShardTable table) {
        this(action, table, new byte[1], null);
    }

    public ScrubScan continuedAt(byte[] key) {
        return new ScrubScan(action, table, key, end);
    }

    /** Limits a key to the end of this scan. Null is the end of the table. */
    public byte @Nullable [] limit(byte @Nullable [] key) {
        return key == null || (end != null && Arrays.compareUnsigned(end, key) < 0) ? end : key;
    }

    /**
     * The result of a step.
     *
     * @param corruptKeys the corrupt or unverified records, or the corrupt registers or hints
     * @param next where to continue, or null at the end of the table
     */
    public record Result(int rows, long bytes, List<Key> corruptKeys, byte @Nullable [] next) {}
}
