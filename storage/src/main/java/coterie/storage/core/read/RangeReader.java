package coterie.storage.core.read;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.codec.KeyCodec;
import coterie.storage.core.memtable.DeletedRunCache;
import coterie.storage.core.memtable.LayeredRows;
import coterie.storage.core.memtable.MergingCursor;
import coterie.storage.core.memtable.OverlayStack;
import coterie.storage.core.memtable.WriteBuffers;
import coterie.storage.core.tables.IndexLookups;
import coterie.storage.core.tables.ReadView;
import coterie.storage.core.tables.SortedTables;
import coterie.storage.core.tables.Tables;
import coterie.storage.core.tables.UpcomingReads;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.RegisterRow;
import coterie.storage.row.Stamp;
import coterie.storage.scan.DeletedRun;
import coterie.storage.scan.KeyRange;
import coterie.storage.scan.Listing;
import coterie.storage.scan.Page;
import coterie.storage.scan.RangeEntry;
import coterie.storage.scan.RangeScan;
import coterie.storage.scan.RegisterListing;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.RegisterRowReader;
import coterie.storage.table.RowKeys;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads pages of a bucket's keys in key order, for one range read or listing. */
public final class RangeReader {
    /**
     * A queued range read has about this many bytes of its first rows prefetched. Beyond them, its
     * own cursor reads ahead.
     */
    private static final int BEGINNING_BYTES = 16 << 10;

    private final Tables tables;
    private final WriteBuffers buffers;
    private final UpcomingReads queuedReads;
    private long bytesRead;
    private long rowBytes;

    /**
     * @param queuedReads prefetches the first rows of the range reads that are queued for this
     *     thread
     */
    public RangeReader(Tables tables, WriteBuffers buffers, UpcomingReads queuedReads) {
        this.tables = tables;
        this.buffers = buffers;
        this.queuedReads = queuedReads;
    }

    /**
     * A row as a scan sees it.
     *
     * @param value null if the page omits the key
     * @param tombstone the digest of a key that belongs in a run, or null
     */
    private record Decoded<V>(@Nullable V value, @Nullable VersionDigest tombstone, long bytes) {}

    private interface Decoder<V> {
        Decoded<V> decode(Position position);
    }

    /**
     * The key at which a scan is.
     *
     * @param scannedValue the key's row, or null if the scan reads an index
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Position(
            OverlayStack overlays,
            ReadView view,
            Key key,
            byte[] recordKey,
            @Nullable ByteBuffer scannedValue) {

        @Nullable ByteBuffer valueIn(ShardTable table) {
            return scannedValue != null
                    ? scannedValue
                    : new LayeredRows(overlays, view).get(table, recordKey);
        }

        RecordLookup record() {
            RecordLookup buffered = overlays.get(recordKey);
            return buffered != null ? buffered : view.record(recordKey);
        }
    }

    /** The size of the rows that were read so far. */
    public long rowBytes() {
        return rowBytes;
    }

    /** The work so far. A key counts with its value, but at least with a fixed size. */
    long bytesRead() {
        return bytesRead;
    }

    /**
     * Returns each listing's first key in the index, which may be a deleted one, or null if it has
     * none.
     */
    List<byte @Nullable []> firstKeys(ShardTable index, List<Listing> listings) {
        List<KeyRange> ranges = listings.stream().map(Listing::keyRange).toList();
        List<byte @Nullable []> keys = new ArrayList<>(ranges.size());
        OverlayStack overlays = overlaysFor(index == ShardTable.LISTING);
        try (ReadView view = tables.scanView().open()) {
            view.expect(
                    UpcomingReads.ofRows(
                            index,
                            () ->
                                    ranges.stream()
                                            .map(range ->
                                                    concat(
                                                            rowPrefix(range, true),
                                                            range.lowerBound()))));
            for (KeyRange range : ranges) {
                byte[] prefix = rowPrefix(range, true);
                try (MergingCursor cursor =
                        new MergingCursor(
                                overlays,
                                view,
                                index,
                                concat(prefix, range.prefix()),
                                concat(prefix, range.lowerBound()))) {
                    keys.add(
                            cursor.next()
                                    ? Arrays.copyOfRange(
                                            cursor.key(), prefix.length, cursor.key().length)
                                    : null);
                }
            }
        }
        return keys;
    }

    public Page<byte[], byte[]> keys(Listing listing) {
        return list(listing, (key, _) -> key.bytes());
    }

    /** Returns an entry for each live key. */
    <E> Page<E, byte[]> list(Listing listing, BiFunction<Key, RecordLookup, E> toEntry) {
        RangeScan.OfRecords scan =
                new RangeScan.OfRecords(
                        listing.keyRange(),
                        listing.limit(),
                        PageReader.MAX_LISTING_PAGE_BYTES,
                        DeletedRun.UNLIMITED);
        Decoder<E> decoder =
                at -> {
                    RecordLookup record = at.record();
                    boolean isLive = record.isLost() || listing.isLive(record.siblings());
                    return new Decoded<>(
                            isLive ? toEntry.apply(at.key(), record) : null,
                            digestIfDeleted(at.key(), record),
                            Math.max(PageReader.MIN_BYTES_PER_KEY, record.siblings().sizeBytes()));
                };
        Page<RangeEntry<E>, Key> page = read(scan, ShardTable.LISTING, 0, decoder);
        List<E> entries = new ArrayList<>(page.entries().size());
        for (RangeEntry<E> entry : page.entries()) {
            if (entry instanceof RangeEntry.Stored<E> stored) {
                entries.add(stored.value());
            }
        }
        Key last = page.resumeAfter();
        return new Page<>(entries, last == null ? null : last.bytes());
    }

    public Page<RangeEntry<RecordLookup>, Key> records(RangeScan.OfRecords scan) {
        Decoder<RecordLookup> decoder =
                at -> {
                    ByteBuffer stored = at.valueIn(ShardTable.RECORDS);
                    RecordLookup record =
                            stored == null
                                    ? RecordLookup.Missing.MISSING
                                    : at.view().decode(at.recordKey(), stored);
                    long storedBytes = stored == null ? 0 : stored.remaining();
                    long bytes =
                            at.recordKey().length
                                    + Math.max(storedBytes, record.siblings().sizeBytes());
                    VersionDigest tombstone =
                            scan.hasRuns() ? digestIfDeleted(at.key(), record) : null;
                    return new Decoded<>(record, tombstone, tombstone == null ? bytes : 0);
                };
        return read(
                scan, isOneCollection(scan) ? ShardTable.RECORDS : ShardTable.LISTING, 0, decoder);
    }

    /**
     * Returns the digest of a deleted key's tombstone, or null if the key must not be part of a
     * run. Later scans reuse the cached result, so it must not depend on the time or on the
     * bucket's properties.
     */
    private static @Nullable VersionDigest digestIfDeleted(Key key, RecordLookup record) {
        if (record.needsRecovery() || !record.siblings().isAbsent()) {
            return null;
        }
        return record.siblings().context().isEmpty()
                ? VersionDigest.NONE
                : VersionDigest.of(key, record.siblings(), 1);
    }

    public RegisterListing.Result registers(RegisterListing listing) {
        RegisterRow partitionRow = partitionRows(List.of(listing.keys().partition())).getFirst();
        return new RegisterListing.Result(partitionRow, registers(listing, partitionRow));
    }

    Page<RangeEntry<RegisterRow>, Key> registers(
            RegisterListing listing, RegisterRow partitionRow) {
        return registers(
                new RangeScan.OfRegisters(
                        listing.keys().keyRange(),
                        listing.keys().limit(),
                        listing.maxBytes(),
                        listing.maxRunKeys(),
                        listing.tombstones()),
                ShardTable.REGISTER_LISTING,
                partitionRow);
    }

    public RegisterListing.Result registers(RangeScan.OfRegisters scan) {
        RegisterRow partitionRow = partitionRows(List.of(scan.keys().partition())).getFirst();
        ShardTable table =
                isOneCollection(scan) ? ShardTable.REGISTERS : ShardTable.REGISTER_LISTING;
        return new RegisterListing.Result(partitionRow, registers(scan, table, partitionRow));
    }

    /**
     * Reads the partition-wide rows, which callers must do before they read the keys' rows. A
     * partition's row records whether its registers are complete. If it were newer than the keys'
     * rows, it could declare them complete although they were read too early.
     */
    List<RegisterRow> partitionRows(List<PartitionId> partitions) {
        OverlayStack overlays = buffers.syncedOverlays();
        try (ReadView view = tables.scanView().open()) {
            LayeredRows rows = new LayeredRows(overlays, view);
            return partitions.stream()
                    .map(partition -> RegisterRowReader.partitionRow(rows, partition))
                    .toList();
        }
    }

    private Page<RangeEntry<RegisterRow>, Key> registers(
            RangeScan.OfRegisters scan, ShardTable table, RegisterRow partitionRow) {
        long generation = scan.tombstones().generation(partitionRow);
        Decoder<RegisterRow> decoder =
                at -> {
                    RegisterRow row =
                            RegisterRowReader.decode(at.view(), at.valueIn(ShardTable.REGISTERS));
                    Stamp stamp =
                            scan.hasRuns() && row instanceof RegisterRow.Present present
                                    ? scan.tombstones().stampIfDeleted(generation, present)
                                    : null;
                    return stamp == null
                            ? new Decoded<>(
                                    row,
                                    null,
                                    at.recordKey().length
                                            + scan.tombstones().uncompressedBytes(row))
                            : new Decoded<>(null, stamp.digest(at.key()), 0);
                };
        return read(scan, table, generation, decoder);
    }

    /**
     * The keys of one collection share a hash, so they are already sorted in their table. Other
     * ranges go through the listing index, with a lookup for each key.
     */
    public static boolean isOneCollection(RangeScan<?> scan) {
        return Key.isWithinOneCollection(scan.keys().bucket(), scan.keys().prefix());
    }

    private <V> Page<RangeEntry<V>, Key> read(
            RangeScan<?> scan, ShardTable table, long generation, Decoder<V> decoder) {
        KeyRange keys = scan.keys();
        boolean isIndex = table == ShardTable.LISTING || table == ShardTable.REGISTER_LISTING;
        byte[] prefix = rowPrefix(keys, isIndex);
        byte[] lower = concat(prefix, keys.lowerBound());
        byte[] upper = concat(prefix, keys.upperBound());
        Function<byte[], Key> keyOf =
                row -> Key.of(keys.bucket(), Arrays.copyOfRange(row, prefix.length, row.length));
        try (DeletedRunCache.Session cache =
                buffers.deletedRuns().open(table, lower, upper, generation)) {
            OverlayStack overlays = overlaysFor(scan instanceof RangeScan.OfRecords);
            RangePageBuilder<V> page = new RangePageBuilder<>(scan, cache, keyOf);
            try (ReadView view = openView();
                    MergingCursor cursor =
                            new MergingCursor(
                                    overlays,
                                    view,
                                    table,
                                    prefix,
                                    keys.reverse() ? upper : lower,
                                    keys.reverse())) {
                IndexLookups lookups =
                        lookups(
                                view,
                                table,
                                keys,
                                entry -> cache.contains(entry) ? keyOf.apply(entry) : null);
                if (isIndex) {
                    view.expect(lookups);
                }
                while (cursor.next() && cache.contains(cursor.key())) {
                    byte[] row = cursor.key();
                    ByteBuffer value = cursor.value();
                    if (value == null && !scan.hasRuns()) {
                        continue;
                    }
                    if (page.isFull()) {
                        return page.build(true);
                    }
                    lookups.onEntry(row, page.remainingRows() - 1);
                    Key key = keyOf.apply(row);
                    byte[] recordKey = isIndex ? KeyCodec.recordKey(keys.partition(), key) : row;
                    Position at =
                            new Position(overlays, view, key, recordKey, isIndex ? null : value);
                    Decoded<V> decoded =
                            value == null
                                    ? new Decoded<>(null, VersionDigest.NONE, 0)
                                    : decoder.decode(at);
                    rowBytes += decoded.bytes();
                    bytesRead += Math.max(PageReader.MIN_BYTES_PER_KEY, decoded.bytes());
                    if (decoded.tombstone() != null) {
                        byte[] lastAdded =
                                page.addDeleted(row, decoded.tombstone(), decoded.bytes());
                        if (lastAdded != null) {
                            cursor.skipPast(lastAdded);
                        }
                    } else if (!page.tryAdd(key, decoded.value(), decoded.bytes())) {
                        return page.build(true);
                    }
                }
            }
            return page.build(false);
        }
    }

    private ReadView openView() {
        ReadView view = tables.scanView().open();
        view.expect(queuedReads);
        return view;
    }

    /** Touches the first rows that a scan within one collection needs. */
    public static void touchBeginning(RangeScan<?> scan, SortedTables.View view) {
        ShardTable table =
                scan instanceof RangeScan.OfRecords ? ShardTable.RECORDS : ShardTable.REGISTERS;
        KeyRange keys = scan.keys();
        byte[] prefix = rowPrefix(keys, false);
        byte[] lower = concat(prefix, keys.lowerBound());
        byte[] upper = concat(prefix, keys.upperBound());
        try (SortedTables.Cursor cursor = view.cursor(table)) {
            boolean hasRow = keys.reverse() ? cursor.seekBefore(upper) : cursor.seek(lower);
            long bytes = 0;
            for (int rows = 0; hasRow && bytes < BEGINNING_BYTES; rows++) {
                byte[] row = RowKeys.copyOf(cursor.key());
                if (Arrays.compareUnsigned(row, lower) < 0
                        || Arrays.compareUnsigned(row, upper) >= 0) {
                    return;
                }
                UpcomingReads.row(table, row).accept(view);
                bytes += row.length + cursor.value().remaining();
                hasRow =
                        rows < scan.maxRows()
                                && (keys.reverse() ? cursor.previous() : cursor.next());
            }
        }
    }

    private static IndexLookups lookups(
            ReadView view,
            ShardTable index,
            KeyRange keys,
            Function<byte[], @Nullable Key> keyInRange) {
        return new IndexLookups(
                view,
                index,
                keys.reverse(),
                index == ShardTable.LISTING ? ShardTable.RECORDS : ShardTable.REGISTERS,
                (entry, _) -> {
                    Key key = keyInRange.apply(entry);
                    return key == null ? null : KeyCodec.recordKey(keys.partition(), key);
                });
    }

    /**
     * Returns the overlays for a scan, after waiting for any group that the writer is publishing.
     * Otherwise the scan could skip a key that a point read has already returned, but that the
     * cache of deleted runs still counts as deleted.
     */
    private OverlayStack overlaysFor(boolean isForRecords) {
        return buffers.readAtomically(
                isForRecords ? buffers::visibleOverlays : buffers::syncedOverlays);
    }

    /** Returns the bytes that precede the key in each row of the range. */
    private static byte[] rowPrefix(KeyRange keys, boolean isIndex) {
        if (isIndex) {
            return RowKeys.listing(keys.partition(), keys.bucket(), new byte[0]);
        }
        byte[] row = KeyCodec.recordKey(keys.partition(), Key.of(keys.bucket(), keys.prefix()));
        return Arrays.copyOf(row, row.length - keys.prefix().length);
    }

    private static byte[] concat(byte[] prefix, byte[] suffix) {
        return ByteBuffer.allocate(prefix.length + suffix.length).put(prefix).put(suffix).array();
    }
}
