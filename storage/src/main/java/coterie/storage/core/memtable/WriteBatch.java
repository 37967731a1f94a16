package coterie.storage.core.memtable;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.binary.Output;
import coterie.storage.codec.RecordCodec;
import coterie.storage.core.tables.RecordDecoder;
import coterie.storage.core.tables.TreeUpdater;
import coterie.storage.merkle.TreeContribution;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.Row;
import coterie.storage.table.RowChanges;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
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
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The updates that have been applied and are waiting for the next group commit. Records are kept as
 * objects, so that a hot key is encoded only once per group.
 */
public final class WriteBatch implements Overlay {

    /** The estimated size of an entry, excluding its values. */
    private static final long OVERHEAD_BYTES = 512;

    /** The estimated size of a sibling's dot, timestamp, content type and share of the context. */
    private static final long SIBLING_BYTES = 64;

    /**
     * The facts about a record that are needed to update the Merkle trees.
     *
     * @param contribution the record's digest, or null if the record is missing or corrupt
     * @param isCorrupt whether the record exists but is unreadable
     */
    public record RecordSummary(@Nullable TreeContribution contribution, boolean isCorrupt) {

        public static RecordSummary of(Key key, RecordLookup current) {
            return new RecordSummary(
                    TreeUpdater.contributionOf(key, current),
                    current instanceof RecordLookup.Corrupt);
        }

        boolean exists() {
            return contribution != null || isCorrupt;
        }
    }

    /**
     * One changed record.
     *
     * @param record the new record, or null if it is removed
     * @param before the record's state before this group
     * @param previousDots the sorted dots of the values that the key had before this group, unless
     *     {@code previous} has them or the group has replaced them
     * @param previous the large map that the key had before this group, or {@link Siblings#NONE}
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record Entry(
            Key key,
            byte[] recordKey,
            @Nullable StoredRecord record,
            RecordSummary before,
            List<Dot> previousDots,
            Siblings previous) {

        /** The record without the values that it had before, or null if that saves little. */
        @Nullable SiblingsDelta delta() {
            if (record == null || record.siblings().values().size() < 2) {
                return null;
            }
            List<Dot> known = previous.isLargeMap() ? dotsOfValues(previous) : previousDots;
            return SiblingsDelta.of(
                    record.siblings(),
                    sibling -> Collections.binarySearch(known, sibling.dot()) >= 0);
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
    private final Consumer<byte[]> onRecordChanged;
    private volatile @Nullable RowChanges changes;
    private int recordCountDelta;
    private long bytes;

    public WriteBatch() {
        this(_ -> {});
    }

    /**
     * @param onRecordChanged receives each record key once its change can be read
     */
    WriteBatch(Consumer<byte[]> onRecordChanged) {
        this.onRecordChanged = onRecordChanged;
    }

    private static <V> NavigableMap<byte[], V> newSortedMap() {
        return new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
    }

    /**
     * Adds or replaces a record.
     *
     * @param record the new record, or null to remove it
     * @param current the key's record before this call
     */
    public void put(
            Key key, byte[] recordKey, @Nullable StoredRecord record, RecordLookup current) {
        Entry previousEntry = records.get(recordKey);
        RecordSummary before =
                previousEntry != null ? previousEntry.before() : RecordSummary.of(key, current);
        Siblings siblings = current.siblings();
        Entry entry;
        if (previousEntry != null) {
            entry =
                    new Entry(
                            key,
                            recordKey,
                            record,
                            before,
                            previousEntry.previousDots(),
                            previousEntry.previous());
        } else if (siblings.isLargeMap()
                && record != null
                && 2 * record.siblings().heapBytes() >= siblings.heapBytes()) {
            // Keep the previous map, so that the log can hold a patch. One that is more than twice
            // as large as the new record is not kept, because the group's size counts only the new
            // record.
            entry = new Entry(key, recordKey, record, before, List.of(), siblings);
        } else {
            boolean mayBeDelta = record != null && record.siblings().values().size() > 1;
            List<Dot> previousDots = mayBeDelta ? dotsOfValues(siblings) : List.of();
            entry = new Entry(key, recordKey, record, before, previousDots, Siblings.NONE);
        }
        records.put(recordKey, entry);
        onRecordChanged.accept(recordKey);
        recordCountDelta +=
                entry.recordCountDelta()
                        - (previousEntry == null ? 0 : previousEntry.recordCountDelta());
        bytes +=
                entry.sizeBytes()
                        + (previousEntry == null ? OVERHEAD_BYTES : -previousEntry.sizeBytes());
    }

    private static List<Dot> dotsOfValues(Siblings siblings) {
        List<Dot> dots = new ArrayList<>(siblings.values().size());
        for (Sibling sibling : siblings.values()) {
            if (!sibling.isTombstone()) {
                dots.add(sibling.dot());
            }
        }
        return dots;
    }

    /** Adds a key to the listing index, or removes it. */
    public void setListed(byte[] listingKey, boolean isListed) {
        listing.put(listingKey, isListed ? Row.EMPTY : Row.REMOVED);
    }

    /**
     * Returns the mutable changes to the side tables, which are all tables other than records and
     * their listing index.
     */
    public RowChanges getOrCreateChanges() {
        RowChanges rowChanges = changes;
        if (rowChanges == null) {
            rowChanges = new RowChanges(WriteBatch::newSortedMap);
            changes = rowChanges;
        }
        return rowChanges;
    }

    /** Returns the changes to the side tables, or null if there are none. */
    public @Nullable RowChanges sideTableChanges() {
        return changes;
    }

    /** All records, by record key. */
    public Collection<Entry> entries() {
        return records.values();
    }

    /** Returns the changed rows of any table except {@code RECORDS}. */
    public NavigableMap<byte[], Row> rows(ShardTable table) {
        if (table == ShardTable.LISTING) {
            return listing;
        }
        RowChanges rowChanges = changes;
        return rowChanges == null ? Collections.emptyNavigableMap() : rowChanges.rows(table);
    }

    @Override
    public @Nullable RecordLookup record(byte[] recordKey, RecordDecoder decoder) {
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

    /** Returns the number of records added minus the number removed. Writer thread only. */
    int recordCountDelta() {
        return recordCountDelta;
    }

    /** Returns the estimated size, both in memory and on disk. Writer thread only. */
    public long bytes() {
        RowChanges rowChanges = changes;
        return bytes + (rowChanges == null ? 0 : rowChanges.bytes());
    }
}
