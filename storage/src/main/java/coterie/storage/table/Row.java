package coterie.storage.table;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The pending value of a table row, or a marker that the row is removed.
 *
 * @param value the row's bytes, which must not be modified, or null if the row is removed
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record Row(byte @Nullable [] value) {

    public static final Row REMOVED = new Row(null);

    /** A row without a value, for indexes that need only the key. */
    public static final Row EMPTY = new Row(new byte[0]);

    /** Copies the buffer's remaining bytes, or returns {@link #REMOVED} for null. */
    public static Row copyOf(@Nullable ByteBuffer value) {
        return value == null ? REMOVED : new Row(RowKeys.copyOf(value));
    }

    /** Wraps the value for reading, or returns null if the row is removed. */
    public @Nullable ByteBuffer buffer() {
        return value == null ? null : ByteBuffer.wrap(value);
    }

    int sizeBytes() {
        return value == null ? 0 : value.length;
    }
}
