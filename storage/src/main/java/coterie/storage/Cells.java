package coterie.storage;

import coterie.ring.Key;

/**
 * The cells of one partition, as one update sees and changes them: with all that was changed
 * before, whether or not it is synced.
 *
 * <p>Whoever names a key of another partition gets an {@link IllegalArgumentException}.
 */
public interface Cells {

    /** The partition's own cell; it is gone once the shard may have lost acknowledged changes. */
    Cell own();

    /** Overwrites the partition's own cell. */
    void putOwn(byte[] content);

    /** The cell under a key. */
    Cell get(Key key);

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
}
