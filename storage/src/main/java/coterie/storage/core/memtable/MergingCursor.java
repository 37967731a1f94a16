package coterie.storage.core.memtable;

import coterie.storage.core.tables.ReadView;
import coterie.storage.core.tables.SortedTables;
import coterie.storage.scan.KeyRange;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.Row;
import coterie.storage.table.RowKeys;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A cursor that merges a table with its overlays, in key order. An overlay's row shadows the
 * table's row with the same key. The cursor also stops at removed rows, so that the caller can give
 * up in a long run of them.
 */
public final class MergingCursor implements AutoCloseable {

    public static final byte[] ANY_PREFIX = {};

    private final OverlayStack overlays;
    private final ShardTable table;
    private final byte[] prefix;
    private final boolean reverse;
    private final SortedTables.Cursor cursor;
    private Iterator<byte[]> overlayKeys = Collections.emptyIterator();
    private byte @Nullable [] tableKey;
    private byte @Nullable [] overlayKey;
    private boolean isAtTableRow;
    private boolean isAtOverlayRow;
    private byte[] key = {};

    /**
     * Creates a cursor that is positioned before the first row.
     *
     * @param overlays must be obtained before the view is opened
     * @param prefix the prefix of all keys to return
     * @param from the inclusive lower bound
     */
    public MergingCursor(
            OverlayStack overlays, ReadView view, ShardTable table, byte[] prefix, byte[] from) {
        this(overlays, view, table, prefix, from, false);
    }

    /** A reverse cursor descends from the last key below {@code start}. */
    public MergingCursor(
            OverlayStack overlays,
            ReadView view,
            ShardTable table,
            byte[] prefix,
            byte[] start,
            boolean reverse) {
        this.reverse = reverse;
        this.overlays = overlays;
        this.table = table;
        this.prefix = prefix;
        this.cursor = view.cursor(table);
        try {
            seek(start);
        } catch (RuntimeException e) {
            cursor.close();
            throw e;
        }
    }

    /** Makes {@link #next} continue with the row that follows this key. */
    public void skipPast(byte[] lastSkipped) {
        seek(reverse ? lastSkipped : KeyRange.successor(lastSkipped));
    }

    private void seek(byte[] start) {
        isAtTableRow = false;
        isAtOverlayRow = false;
        overlayKeys = overlays.keys(table, start, reverse);
        tableKey = readTableKey(reverse ? cursor.seekBefore(start) : cursor.seek(start));
        overlayKey = nextOverlayKey();
    }

    private byte @Nullable [] readTableKey(boolean found) {
        return found ? filterByPrefix(RowKeys.copyOf(cursor.key())) : null;
    }

    private byte @Nullable [] nextOverlayKey() {
        return overlayKeys.hasNext() ? filterByPrefix(overlayKeys.next()) : null;
    }

    private byte @Nullable [] filterByPrefix(byte[] bytes) {
        boolean hasPrefix =
                bytes.length >= prefix.length
                        && Arrays.equals(bytes, 0, prefix.length, prefix, 0, prefix.length);
        return hasPrefix ? bytes : null;
    }

    /** Advances to the next row, and returns false at the end. */
    public boolean next() {
        if (isAtTableRow) {
            tableKey = readTableKey(reverse ? cursor.previous() : cursor.next());
        }
        if (isAtOverlayRow) {
            overlayKey = nextOverlayKey();
        }
        byte[] tableCandidate = tableKey;
        byte[] overlayCandidate = overlayKey;
        int order =
                tableCandidate == null
                        ? 1
                        : overlayCandidate == null
                                ? -1
                                : KeyRange.order(reverse).compare(tableCandidate, overlayCandidate);
        isAtTableRow = tableCandidate != null && order <= 0;
        isAtOverlayRow = overlayCandidate != null && order >= 0;
        if (isAtOverlayRow && overlayCandidate != null) {
            key = overlayCandidate;
        } else if (isAtTableRow && tableCandidate != null) {
            key = tableCandidate;
        }
        return isAtTableRow || isAtOverlayRow;
    }

    public byte[] key() {
        return key;
    }

    /**
     * Returns the row's value, which is valid until the cursor moves, or null if the row is
     * removed.
     */
    public @Nullable ByteBuffer value() {
        if (!isAtOverlayRow) {
            return cursor.value();
        }
        Row row = Objects.requireNonNull(overlays.row(table, key), "an overlay has lost a row");
        return row.buffer();
    }

    @Override
    public void close() {
        cursor.close();
    }
}
