package coterie.storage.core;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.RecordLookup;
import coterie.storage.StoredRecord;
import coterie.storage.binary.Output;
import coterie.storage.codec.RecordCodec;
import coterie.storage.merkle.TreeContribution;
import coterie.storage.table.Row;
import coterie.storage.table.RowChanges;
import coterie.storage.table.ShardTable;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.SiblingsDelta;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.SortedSet;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * The updates that have been applied and are waiting for the next group commit. Records are kept as
 * objects, so that a hot key is encoded only once per group.
 */
final class WriteBatch implements Overlay {

    /** What an entry weighs besides its values. */
    private static final long OVERHEAD_BYTES = 512;

    /** What a sibling takes beside its value: dot, time, type and its share of the context. */
    private static final long SIBLING_BYTES = 64;

    /**
     * The state of a record before this group, as needed to update the Merkle trees.
     *
     * @param contribution the record's digest, or null if the record is missing or unreadable
     * @param isCorrupt whether the record exists but is unreadable
     */
    record RecordSummary(@Nullable TreeContribution contribution, boolean isCorrupt) {

        static RecordSummary of(Key key, RecordLookup current) {
            return new RecordSummary(
                    TreeUpdater.contributionOf(key, current),
                    current instanceof RecordLookup.Corrupt);
        }

        boolean exists() {
            return contribution != null || isCorrupt;
        }
    }

    /**
     * One record.
     *
     * @param record null where it is removed
     * @param previousDots the sorted dots of the values that the key had before this group
     */
    @SuppressWarnings("ArrayRecordComponent") // compared by nobody
    record Entry(
            Key key,
            byte[] recordKey,
            @Nullable StoredRecord record,
            RecordSummary before,
            List<Dot> previousDots) {

        /** The record without the values that it had before, or null if that saves little. */
        @Nullable SiblingsDelta delta() {
            return record == null
                    ? null
                    : SiblingsDelta.of(
                            record.siblings(),
                            sibling -> Collections.binarySearch(previousDots, sibling.dot()) >= 0);
        }

        private long sizeBytes() {
            return record == null
                    ? 0
                    : record.siblings().sizeBytes()
                            + SIBLING_BYTES * record.siblings().values().size();
        }

        private int recordCountDelta() {
            return (record == null ? 0 : 1) - (before.exists() ? 1 : 0);
        }
    }

    private final NavigableMap<byte[], Entry> records = newSortedMap();
    private final NavigableMap<byte[], Row> listing = newSortedMap();
    private volatile @Nullable RowChanges changes;
    private int recordCountDelta;
    private long bytes;

    private static <V> NavigableMap<byte[], V> newSortedMap() {
        return new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
    }

    /**
     * Adds a record, or replaces it.
     *
     * @param record null to remove it
     * @param current under its key until now
     */
    void put(Key key, byte[] recordKey, @Nullable StoredRecord record, RecordLookup current) {
        Entry previousEntry = records.get(recordKey);
        RecordSummary before =
                previousEntry != null ? previousEntry.before() : RecordSummary.of(key, current);
        Entry entry =
                new Entry(
                        key,
                        recordKey,
                        record,
                        before,
                        previousEntry != null
                                ? previousEntry.previousDots()
                                : dotsOfValues(current));
        records.put(recordKey, entry);
        recordCountDelta +=
                entry.recordCountDelta()
                        - (previousEntry == null ? 0 : previousEntry.recordCountDelta());
        bytes +=
                entry.sizeBytes()
                        + (previousEntry == null ? OVERHEAD_BYTES : -previousEntry.sizeBytes());
    }

    private static List<Dot> dotsOfValues(RecordLookup current) {
        List<Dot> dots = new ArrayList<>(current.siblings().values().size());
        for (Sibling sibling : current.siblings().values()) {
            if (!sibling.isTombstone()) {
                dots.add(sibling.dot());
            }
        }
        return dots;
    }

    /** Adds a key to the listing index, or removes it. */
    void setListed(byte[] listingKey, boolean isListed) {
        listing.put(listingKey, isListed ? Row.EMPTY : Row.REMOVED);
    }

    /** The changes of the side tables, to be added to. */
    RowChanges getOrCreateChanges() {
        RowChanges rowChanges = changes;
        if (rowChanges == null) {
            rowChanges = new RowChanges(WriteBatch::newSortedMap);
            changes = rowChanges;
        }
        return rowChanges;
    }

    /** The changes of the side tables, or null if there are none. */
    @Nullable RowChanges sideTableChanges() {
        return changes;
    }

    /** All records, by record key. */
    Collection<Entry> entries() {
        return records.values();
    }

    /** The rows of any table but that of the records. */
    NavigableMap<byte[], Row> rows(ShardTable table) {
        if (table == ShardTable.LISTING) {
            return listing;
        }
        RowChanges rowChanges = changes;
        return rowChanges == null ? Collections.emptyNavigableMap() : rowChanges.rows(table);
    }

    @Override
    public @Nullable RecordLookup record(byte[] recordKey) {
        Entry entry = records.get(recordKey);
        if (entry == null) {
            return null;
        }
        StoredRecord record = entry.record();
        return record == null ? RecordLookup.Missing.MISSING : new RecordLookup.Found(record);
    }

    @Override
    public @Nullable Row row(ShardTable table, byte[] key) {
        if (table != ShardTable.RECORDS) {
            NavigableMap<byte[], Row> rows = rows(table);
            return rows.isEmpty() ? null : rows.get(key);
        }
        RecordLookup current = record(key);
        if (current instanceof RecordLookup.Found(StoredRecord record)) {
            Output encoded = new Output();
            RecordCodec.encode(encoded, record);
            return new Row(encoded.toBytes());
        }
        return current == null ? null : Row.REMOVED;
    }

    @Override
    public List<Iterator<byte[]>> keys(ShardTable table, byte[] start, boolean reverse) {
        NavigableMap<byte[], ?> rows = table == ShardTable.RECORDS ? records : rows(table);
        if (rows.isEmpty()) {
            return List.of();
        }
        NavigableMap<byte[], ?> range =
                reverse ? rows.headMap(start, false).descendingMap() : rows.tailMap(start, true);
        return List.of(range.keySet().iterator());
    }

    @Override
    public SortedSet<NodeId> unsyncedHintTargets() {
        RowChanges rowChanges = changes;
        return rowChanges == null ? Collections.emptySortedSet() : rowChanges.hintTargets();
    }

    @Override
    public boolean isEmpty() {
        return records.isEmpty() && changes == null;
    }

    /** By how many records there are more than without it. Asked by the writer only. */
    int recordCountDelta() {
        return recordCountDelta;
    }

    /** About what it takes in memory and will take on disk. Asked by the writer only. */
    long bytes() {
        RowChanges rowChanges = changes;
        return bytes + (rowChanges == null ? 0 : rowChanges.bytes());
    }
}
