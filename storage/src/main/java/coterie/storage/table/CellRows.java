package coterie.storage.table;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.Cell;
import coterie.storage.CellListing;
import coterie.storage.CellScan;
import coterie.storage.Listing;
import coterie.storage.codec.CellCodec;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.MalformedException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads cells. */
public final class CellRows {

    private CellRows() {}

    /** Where a partition's own cell stands. */
    public static byte[] ownKey(PartitionId partition) {
        return RowKeys.partition(partition);
    }

    /** A partition's own cell. */
    public static Cell own(Rows rows, PartitionId partition) {
        return cell(rows, rows.get(Table.CELLS, RowKeys.partition(partition)));
    }

    /** The cell under a key. */
    public static Cell get(Rows rows, PartitionId partition, Key key) {
        return cell(rows, rows.get(Table.CELLS, KeyCodec.recordKey(partition, key)));
    }

    private static Cell cell(Rows rows, @Nullable ByteBuffer row) {
        if (row == null) {
            return Cell.Missing.MISSING;
        }
        try {
            return new Cell.Holds(CellCodec.decode(row));
        } catch (MalformedException e) {
            rows.damaged(Table.CELLS, e);
            return Cell.Damaged.DAMAGED;
        }
    }

    /** A step through the cells under a partition's keys. */
    public static CellScan.Page scan(Rows rows, CellScan scan) {
        byte[] own = RowKeys.partition(scan.partition());
        Key after = scan.after();
        List<CellScan.Entry> entries = new ArrayList<>();
        boolean[] atEnd = {true};
        long[] bytes = {0};
        rows.walk(
                Table.CELLS,
                own,
                after == null ? own : KeyCodec.recordKey(scan.partition(), after),
                (key, row) -> {
                    boolean isFull = bytes[0] >= scan.maxBytes() && !entries.isEmpty();
                    if (entries.size() >= scan.maxCells() || isFull) {
                        atEnd[0] = false;
                        return false;
                    }
                    bytes[0] += key.remaining() + row.remaining();
                    try {
                        Key named = KeyCodec.decodeRecordKey(key);
                        entries.add(new CellScan.Entry(named, cell(rows, row)));
                    } catch (MalformedException e) {
                        rows.damaged(Table.CELLS, e);
                    }
                    return true;
                });
        return new CellScan.Page(entries, atEnd[0] ? null : entries.getLast().key());
    }

    /** A step through the cells of a bucket that are listed. */
    public static CellListing.Page list(Rows rows, CellListing listing) {
        Listing keys = listing.keys();
        Deque<Key> listed = keys(rows, keys);
        List<CellScan.Entry> entries = new ArrayList<>();
        long bytes = 0;
        while (!listed.isEmpty()
                && entries.size() < keys.limit()
                && (bytes < listing.maxBytes() || entries.isEmpty())) {
            Key key = listed.remove();
            Cell cell = get(rows, keys.partition(), key);
            entries.add(new CellScan.Entry(key, cell));
            bytes += key.bytes().length + cell.sizeBytes();
        }
        return new CellListing.Page(
                own(rows, keys.partition()),
                entries,
                listed.isEmpty() ? null : entries.getLast().key());
    }

    /** The next keys, one more than are wanted if there are so many. */
    private static Deque<Key> keys(Rows rows, Listing listing) {
        byte[] prefix = RowKeys.listing(listing.partition(), listing.bucket(), listing.prefix());
        byte[] after = listing.after();
        int keyAt = prefix.length - listing.prefix().length;
        Deque<Key> keys = new ArrayDeque<>();
        rows.walk(
                Table.CELL_LISTING,
                prefix,
                after == null
                        ? null
                        : RowKeys.listing(listing.partition(), listing.bucket(), after),
                (row, _) -> {
                    byte[] key = new byte[row.remaining() - keyAt];
                    row.get(row.position() + keyAt, key);
                    keys.add(Key.of(listing.bucket(), key));
                    return keys.size() <= listing.limit();
                });
        return keys;
    }
}
