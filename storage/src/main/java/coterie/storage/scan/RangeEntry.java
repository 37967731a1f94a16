package coterie.storage.scan;

import coterie.ring.Key;

/**
 * An entry of a page in key order.
 *
 * @param <V> what is stored for a key
 */
public sealed interface RangeEntry<V> {

    /** The last key that this entry covers, in the direction of reading. */
    Key key();

    /** One key. */
    record Stored<V>(Key key, V value) implements RangeEntry<V> {}

    /** All keys after the previous entry, up to and including {@code key}. */
    record Deleted<V>(Key key, DeletedRun run) implements RangeEntry<V> {}
}
