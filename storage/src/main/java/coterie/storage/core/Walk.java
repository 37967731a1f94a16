package coterie.storage.core;

import coterie.storage.table.RowMap.Place;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Walks through a table and what lies over it, as one, in the order of the keys. Where both have a
 * key, the overlay's entry is shown.
 */
final class Walk implements AutoCloseable {

    private final SortedTables.Cursor cursor;
    private final byte[] prefix;
    private final Merged<Overlay.Entry> overlaid;
    private byte @Nullable [] stored;
    private Map.@Nullable Entry<byte[], Place<Overlay.Entry>> over;
    private Overlay.@Nullable Entry entry;
    private boolean atStored;
    private boolean atOver;
    private byte[] key = {};

    /**
     * Stands before the first entry.
     *
     * @param cursor a fresh cursor of the table; closed with the walk
     * @param overlaid what lies over it, from where the walk begins
     * @param prefix with which all keys begin that are shown
     * @param from the least key that is shown, or where {@code after} is set, the one behind which
     *     the walk begins
     */
    Walk(
            SortedTables.Cursor cursor,
            Merged<Overlay.Entry> overlaid,
            byte[] prefix,
            byte[] from,
            boolean after) {
        this.cursor = cursor;
        this.prefix = prefix;
        this.overlaid = overlaid;
        stored = keyIf(cursor.seek(from));
        if (after && stored != null && Arrays.equals(stored, from)) {
            stored = keyIf(cursor.next());
        }
        over = nextOver();
    }

    private byte @Nullable [] keyIf(boolean found) {
        if (!found) {
            return null;
        }
        ByteBuffer buffer = cursor.key();
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(buffer.position(), bytes);
        return startsWith(bytes, prefix) ? bytes : null;
    }

    private Map.@Nullable Entry<byte[], Place<Overlay.Entry>> nextOver() {
        if (!overlaid.hasNext()) {
            return null;
        }
        Map.Entry<byte[], Place<Overlay.Entry>> next = overlaid.next();
        return startsWith(next.getKey(), prefix) ? next : null;
    }

    static boolean startsWith(byte[] bytes, byte[] prefix) {
        return bytes.length >= prefix.length
                && Arrays.equals(bytes, 0, prefix.length, prefix, 0, prefix.length);
    }

    /** Goes to the next entry; false at the end. */
    boolean next() {
        if (atStored) {
            stored = keyIf(cursor.next());
        }
        if (atOver) {
            over = nextOver();
        }
        byte[] below = stored;
        Map.Entry<byte[], Place<Overlay.Entry>> above = over;
        int order =
                below == null
                        ? 1
                        : above == null ? -1 : Arrays.compareUnsigned(below, above.getKey());
        atStored = below != null && order <= 0;
        atOver = above != null && order >= 0;
        entry = null;
        if (atOver && above != null) {
            key = above.getKey();
            entry = above.getValue().row();
        } else if (atStored && below != null) {
            key = below;
        }
        return atStored || atOver;
    }

    /** The entry's key. */
    byte[] key() {
        return key;
    }

    /** The entry of the overlay, or null where the table's is in force. */
    Overlay.@Nullable Entry overlaid() {
        return entry;
    }

    /** The bytes that the table holds, good until the walk goes on. */
    ByteBuffer stored() {
        return cursor.value();
    }

    /** The size of the entry: what the table holds, or about what it will. */
    long sizeBytes() {
        Overlay.Entry above = overlaid();
        return key.length + (above == null ? stored().remaining() : above.sizeBytes());
    }

    @Override
    public void close() {
        cursor.close();
    }
}
