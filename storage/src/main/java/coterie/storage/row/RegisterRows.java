package coterie.storage.row;

import coterie.ring.Key;
import java.util.function.Supplier;

/**
 * A mutable view of one partition's register rows (the stored state of strong keys) during an
 * update. It includes all earlier changes, whether or not they are synced.
 *
 * <p>A key of another partition causes an {@link IllegalArgumentException}.
 */
public interface RegisterRows {

    /**
     * Returns the partition-wide row. The engine deletes this row if the shard may have lost
     * acknowledged changes.
     */
    RegisterRow partitionRow();

    void putPartitionRow(byte[] content);

    RegisterRow get(Key key);

    /**
     * Creates or overwrites the key's row.
     *
     * @param listed whether the key appears in key listings
     */
    void put(Key key, byte[] content, boolean listed);

    /**
     * Overwrites an existing row. This is cheaper than {@link #put}, because it does not read or
     * update the listing index.
     */
    void replace(Key key, byte[] content);

    /** Deletes the key's row and its entry in the listing index. */
    void remove(Key key);

    /** Moves the key's entry in the expiry index. {@code Value.NEVER} means no entry. */
    void moveExpiry(Key key, long fromMillis, long toMillis);

    /** Moves the key to the end of its bucket's change index, if there is one. */
    void recordChange(Key key, Supplier<Stamp> stamp);
}
