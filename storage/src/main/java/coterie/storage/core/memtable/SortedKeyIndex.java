package coterie.storage.core.memtable;

import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * An immutable index of the rows of a {@link RowArena}, sorted by key and without duplicates.
 *
 * <p>It consists of two sorted runs. New rows go into the short run, so that a scan after every
 * write does not copy the long run each time.
 */
final class SortedKeyIndex {

    static final int MAX_SHORT_RUN_ROWS = 1 << 10;

    private static final long[] NO_ROWS = {};

    private final RowArena arena;
    private final long[] longRun;
    private final long[] shortRun;

    /** Creates an empty index. */
    SortedKeyIndex(RowArena arena) {
        this(arena, NO_ROWS, NO_ROWS);
    }

    private SortedKeyIndex(RowArena arena, long[] longRun, long[] shortRun) {
        this.arena = arena;
        this.longRun = longRun;
        this.shortRun = shortRun;
    }

    int size() {
        return longRun.length + shortRun.length;
    }

    /** Returns a copy that includes the new rows, which need not be sorted. */
    SortedKeyIndex withRows(long[] newRows) {
        long[] mergedRows = merge(shortRun, sorted(newRows));
        return mergedRows.length <= MAX_SHORT_RUN_ROWS
                ? new SortedKeyIndex(arena, longRun, mergedRows)
                : new SortedKeyIndex(arena, merge(longRun, mergedRows), NO_ROWS);
    }

    /** All rows in one run. */
    long[] rows() {
        return merge(longRun, shortRun);
    }

    /** The keys of each run, as {@link Overlay#keys} returns them. */
    List<Iterator<byte[]>> keys(byte[] start, boolean reverse) {
        return List.of(keys(longRun, start, reverse), keys(shortRun, start, reverse));
    }

    private Iterator<byte[]> keys(long[] run, byte[] start, boolean reverse) {
        int insertionPoint = lowerBound(run, 0, start);
        return IntStream.range(0, reverse ? insertionPoint : run.length - insertionPoint)
                .mapToObj(
                        i -> arena.key(run[reverse ? insertionPoint - 1 - i : insertionPoint + i]))
                .iterator();
    }

    /**
     * Sorts copies of the keys for cache locality, because the rows are scattered across the arena.
     */
    private long[] sorted(long[] rows) {
        @SuppressWarnings("ArrayRecordComponent") // never compared
        record KeyedRow(byte[] key, long row) {}
        return Arrays.stream(rows)
                .mapToObj(row -> new KeyedRow(arena.key(row), row))
                .sorted((first, second) -> Arrays.compareUnsigned(first.key(), second.key()))
                .mapToLong(KeyedRow::row)
                .toArray();
    }

    private long[] merge(long[] existingRows, long[] addedRows) {
        if (existingRows.length == 0) {
            return addedRows;
        }
        long[] mergedRows = new long[existingRows.length + addedRows.length];
        int copied = 0;
        for (int i = 0; i < addedRows.length; i++) {
            int insertionPoint = lowerBound(existingRows, copied, arena.key(addedRows[i]));
            System.arraycopy(existingRows, copied, mergedRows, copied + i, insertionPoint - copied);
            mergedRows[insertionPoint + i] = addedRows[i];
            copied = insertionPoint;
        }
        System.arraycopy(
                existingRows,
                copied,
                mergedRows,
                copied + addedRows.length,
                existingRows.length - copied);
        return mergedRows;
    }

    private int lowerBound(long[] run, int from, byte[] key) {
        int low = from;
        for (int high = run.length; low < high; ) {
            int middle = (low + high) >>> 1;
            if (arena.compare(run[middle], key) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }
}
