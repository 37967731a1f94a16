package coterie.storage;

import coterie.ring.Key;
import java.util.function.Supplier;

/**
 * A mutable view of one partition's cells during an update. It includes all earlier changes,
 * whether or not they are synced.
 *
 * <p>A key of another partition causes an {@link IllegalArgumentException}.
 */
public interface RegisterRows {

    /** The partition's own cell; it is gone once the shard may have lost acknowledged changes. */
    RegisterRow partitionRow();

    /** Overwrites the partition's own cell. */
    void putPartitionRow(byte[] content);

    /** The cell under a key. */
    RegisterRow get(Key key);

    /**
     * Overwrites the cell under a key.
     *
     * @param listed whether the key is shown by a listing
     */
    void put(Key key, byte[] content, boolean listed);

    /** Overwrites a cell that is there, and spares the look at whether it is listed. */
    void replace(Key key, byte[] content);

    /** Leaves nothing under a key, nor in a listing. */
    void remove(Key key);

    /** Moves the key's row in the expiry index. {@code Value.NEVER} stands for no row. */
    void moveExpiry(Key key, long fromMillis, long toMillis);

    /** Moves the key to the end of its bucket's change index, if there is one. */
    void recordChange(Key key, Supplier<Stamp> stamp);
}
