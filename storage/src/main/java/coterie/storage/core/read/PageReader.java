package coterie.storage.core.read;

import coterie.ring.HashRange;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.HintCodec;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.VersionCodec;
import coterie.storage.core.memtable.LayeredRows;
import coterie.storage.core.memtable.MergingCursor;
import coterie.storage.core.memtable.OverlayStack;
import coterie.storage.core.tables.IndexLookups;
import coterie.storage.core.tables.ReadView;
import coterie.storage.core.tables.UpcomingReads;
import coterie.storage.map.CounterFolding;
import coterie.storage.map.CounterSubtotalVersion;
import coterie.storage.row.Hint;
import coterie.storage.row.HintLookup;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.ChangeScan;
import coterie.storage.scan.ExpiryScan;
import coterie.storage.scan.FoldScan;
import coterie.storage.scan.HintScan;
import coterie.storage.scan.KeyRange;
import coterie.storage.scan.Listing;
import coterie.storage.scan.Page;
import coterie.storage.scan.PurgeLookup;
import coterie.storage.scan.RangeScan;
import coterie.storage.scan.RegisterListing;
import coterie.storage.scan.RegisterLookup;
import coterie.storage.scan.RegisterRowScan;
import coterie.storage.scan.Scan;
import coterie.storage.scan.ScrubScan;
import coterie.storage.scan.ShardTable;
import coterie.storage.scan.StampScan;
import coterie.storage.scan.TableScan;
import coterie.storage.scan.TombstoneScan;
import coterie.storage.table.ChangeIndexRows;
import coterie.storage.table.ExpiryRows;
import coterie.storage.table.RegisterRowReader;
import coterie.storage.table.RowKeys;
import coterie.storage.table.Rows;
import coterie.storage.table.SideTableReader;
import coterie.storage.update.Slot;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Siblings;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads pages of the tables from one snapshot. All scan types share one bounded loop, and differ
 * only in their key range and row decoder.
 */
public final class PageReader {

    /**
     * The minimum that each key counts against a page's byte limit, which bounds the work when many
     * keys are deleted.
     */
    static final long MIN_BYTES_PER_KEY = 16L << 10;

    static final long MAX_LISTING_PAGE_BYTES = 1_000 * MIN_BYTES_PER_KEY;

    private static final long MAX_FOLD_SCAN_PAGE_BYTES = 1L << 20;

    /**
     * A page of changes ends once its contexts have this many dots, so that it fits into the
     * smallest message size that nodes may be configured with.
     */
    private static final int MAX_CONTEXT_DOTS = 16_384;

    private final OverlayStack overlays;
    private final ReadView view;
    private final Rows rows;

    /**
     * @param overlays must be obtained before the view is opened
     */
    public PageReader(OverlayStack overlays, ReadView view) {
        this.overlays = overlays;
        this.view = view;
        this.rows = new LayeredRows(overlays, view);
    }

    /**
     * The keys to scan.
     *
     * @param from the inclusive lower bound
     * @param isBeforeEnd returns false for the first key after the range
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Range(
            ShardTable table, byte[] prefix, byte[] from, Predicate<byte[]> isBeforeEnd) {

        static Range after(ShardTable table, byte[] prefix, byte @Nullable [] after) {
            boolean resumes = after != null && Arrays.compareUnsigned(after, prefix) >= 0;
            return new Range(
                    table,
                    prefix,
                    resumes && after != null ? KeyRange.successor(after) : prefix,
                    _ -> true);
        }

        Range resumedAfter(byte @Nullable [] after) {
            return after == null || Arrays.compareUnsigned(after, from) < 0
                    ? this
                    : new Range(table, prefix, KeyRange.successor(after), isBeforeEnd);
        }
    }

    /**
     * A decoded row. If the entry is null, the row is skipped but still advances the scan's
     * position.
     */
    private record Decoded<E, C>(@Nullable E entry, C position, long bytes) {}

    private interface Decoder<E, C> {
        Decoded<E, C> decode(byte[] key, ByteBuffer value) throws MalformedException;
    }

    private <E, C> Page<E, C> readPage(
            Range range, int maxEntries, long maxBytes, Decoder<E, C> decoder) {
        List<E> entries = new ArrayList<>();
        long bytes = 0;
        C lastPosition = null;
        try (MergingCursor cursor =
                new MergingCursor(overlays, view, range.table(), range.prefix(), range.from())) {
            while (cursor.next() && range.isBeforeEnd().test(cursor.key())) {
                ByteBuffer value = cursor.value();
                if (value == null) {
                    continue;
                }
                if (lastPosition != null && (entries.size() >= maxEntries || bytes >= maxBytes)) {
                    return new Page<>(entries, lastPosition);
                }
                try {
                    Decoded<E, C> row = decoder.decode(cursor.key(), value);
                    if (row.entry() != null) {
                        entries.add(row.entry());
                    }
                    lastPosition = row.position();
                    bytes += row.bytes();
                } catch (MalformedException e) {
                    view.reportCorruption(range.table(), e);
                }
            }
        }
        return new Page<>(entries, null);
    }

    @SuppressWarnings("unchecked") // each case returns the type that its scan declares
    public <P> P read(TableScan<P> request, SideTableReader.UnreadableHintListener onCorruptHint) {
        return (P)
                switch (request) {
                    case Scan scan -> records(scan);
                    case HintScan scan -> hints(scan, onCorruptHint);
                    case TombstoneScan scan -> tombstones(scan);
                    case PurgeLookup lookup -> purgeable(lookup);
                    case FoldScan scan -> foldCandidates(scan);
                    case ExpiryScan scan -> expiries(scan);
                    case RegisterRowScan scan -> registerRows(scan);
                    case RegisterLookup lookup -> registerRows(lookup);
                    case StampScan scan -> new ChangeIndexRows(rows).stamps(scan);
                    case ChangeScan _,
                            RangeScan<?> _,
                            Listing _,
                            RegisterListing _,
                            Listing.Merged<?> _,
                            ScrubScan _ ->
                            throw new IllegalArgumentException(
                                    "this scan takes its own snapshots, so BackgroundReader must run it");
                };
    }

    /** Adds the records' contexts to a page of changes, and shortens it if they are large. */
    public ChangeScan.Result withContexts(ChangeScan.Result page, Partitioner partitioner) {
        List<ChangeScan.Entry> entries = new ArrayList<>();
        long bytes = 0;
        int dotCount = 0;
        view.expect(
                UpcomingReads.ofRows(
                        ShardTable.RECORDS,
                        () ->
                                page.entries().stream()
                                        .map(entry ->
                                                KeyCodec.recordKey(
                                                        partitioner.of(entry.key()),
                                                        entry.key()))));
        for (ChangeScan.Entry entry : page.entries()) {
            if (bytes >= MAX_LISTING_PAGE_BYTES || dotCount >= MAX_CONTEXT_DOTS) {
                return new ChangeScan.Result(
                        page.from(),
                        entries,
                        entries.getLast().position(),
                        false,
                        page.isIndexComplete());
            }
            byte[] recordKey = KeyCodec.recordKey(partitioner.of(entry.key()), entry.key());
            Siblings siblings = record(recordKey).siblings();
            bytes += siblings.sizeBytes();
            dotCount += siblings.context().size();
            entries.add(
                    new ChangeScan.Entry(
                            entry.position(), entry.key(), entry.stamp(), siblings.context()));
        }
        return new ChangeScan.Result(
                page.from(), entries, page.to(), page.isAtEnd(), page.isIndexComplete());
    }

    private static Range hashRange(
            ShardTable table,
            PartitionId partition,
            @Nullable HashRange range,
            @Nullable Key after,
            @Nullable Key upTo) {
        HashRange hashes = range == null ? new HashRange(0, -1L) : range;
        byte[] prefix = RowKeys.partition(partition);
        byte[] from =
                after == null
                        ? ByteBuffer.allocate(prefix.length + Long.BYTES)
                                .put(prefix)
                                .putLong(hashes.first())
                                .array()
                        : KeyRange.successor(KeyCodec.recordKey(partition, after));
        if (upTo != null) {
            byte[] last = KeyCodec.recordKey(partition, upTo);
            return new Range(table, prefix, from, row -> Arrays.compareUnsigned(row, last) <= 0);
        }
        // Keep a key that is too short for a hash in the range, so that the decoder reports it as
        // corrupt.
        Predicate<byte[]> isBeforeEnd =
                row ->
                        row.length < prefix.length + Long.BYTES
                                || Long.compareUnsigned(
                                                ByteBuffer.wrap(row).getLong(prefix.length),
                                                hashes.last())
                                        <= 0;
        return new Range(table, prefix, from, isBeforeEnd);
    }

    public Page<Scan.Entry, Key> records(Scan scan) {
        Range range =
                hashRange(ShardTable.RECORDS, scan.partition(), scan.range(), scan.after(), null);
        return readPage(
                range,
                scan.maxRecords(),
                scan.maxBytes(),
                (row, value) -> {
                    Key key = ReadView.keyOf(row);
                    RecordLookup record = view.decode(row, value);
                    // Count a compressed value at its full size, because that is what the page's
                    // receiver counts against its memory limits.
                    long bytes =
                            row.length + Math.max(value.remaining(), record.siblings().sizeBytes());
                    return new Decoded<>(new Scan.Entry(key, record), key, bytes);
                });
    }

    public Page<RegisterRowScan.Entry, Key> registerRows(RegisterRowScan scan) {
        return registerRows(
                hashRange(ShardTable.REGISTERS, scan.partition(), scan.range(), scan.after(), null),
                scan.maxRows(),
                scan.maxBytes());
    }

    private Page<RegisterRowScan.Entry, Key> registerRows(RegisterLookup lookup) {
        byte[] partition = RowKeys.partition(lookup.partition());
        byte[] after =
                lookup.after() == null
                        ? null
                        : KeyCodec.recordKey(lookup.partition(), lookup.after());
        List<Range> ranges = new ArrayList<>();
        for (long hash : lookup.hashes()) {
            byte[] prefix =
                    ByteBuffer.allocate(partition.length + Long.BYTES)
                            .put(partition)
                            .putLong(hash)
                            .array();
            ranges.add(Range.after(ShardTable.REGISTERS, prefix, after));
        }
        for (RegisterLookup.Span span : lookup.spans()) {
            ranges.add(
                    hashRange(
                                    ShardTable.REGISTERS,
                                    lookup.partition(),
                                    span.hashes(),
                                    span.after(),
                                    span.upTo())
                            .resumedAfter(after));
        }
        for (Key key : lookup.keys()) {
            byte[] exactKey = KeyCodec.recordKey(lookup.partition(), key);
            if (after == null || Arrays.compareUnsigned(exactKey, after) > 0) {
                ranges.add(
                        new Range(
                                ShardTable.REGISTERS,
                                exactKey,
                                exactKey,
                                row -> row.length == exactKey.length));
            }
        }
        view.expect(
                UpcomingReads.ofRows(ShardTable.REGISTERS, () -> ranges.stream().map(Range::from)));
        List<RegisterRowScan.Entry> entries = new ArrayList<>();
        long bytes = 0;
        for (Range range : ranges) {
            Page<RegisterRowScan.Entry, Key> page =
                    registerRows(
                            range, RegisterLookup.MAX_ROWS - entries.size(), lookup.maxBytes());
            for (RegisterRowScan.Entry entry : page.entries()) {
                entries.add(entry);
                bytes += entry.row().sizeBytes();
            }
            if (page.resumeAfter() != null) {
                return new Page<>(entries, page.resumeAfter());
            }
            if (bytes >= lookup.maxBytes() || entries.size() == RegisterLookup.MAX_ROWS) {
                return new Page<>(entries, entries.getLast().key());
            }
        }
        return new Page<>(entries, null);
    }

    private Page<RegisterRowScan.Entry, Key> registerRows(Range range, int maxRows, long maxBytes) {
        return readPage(
                range,
                maxRows,
                maxBytes,
                (row, value) -> {
                    long bytes = (long) row.length + value.remaining();
                    Key key = ReadView.keyOf(row);
                    return new Decoded<>(
                            new RegisterRowScan.Entry(key, RegisterRowReader.decode(rows, value)),
                            key,
                            bytes);
                });
    }

    private Page<TombstoneScan.Entry, Key> tombstones(TombstoneScan scan) {
        Range range = range(ShardTable.TOMBSTONES, scan.partition(), scan.after());
        return readPage(
                range,
                scan.maxRecords(),
                Long.MAX_VALUE,
                (row, value) -> {
                    Key key = ReadView.keyOf(row);
                    return new Decoded<>(SideTableReader.decodeTombstoneEntry(key, value), key, 0);
                });
    }

    private List<PurgeLookup.Entry> purgeable(PurgeLookup lookup) {
        view.expect(
                UpcomingReads.of(
                        () ->
                                lookup.keys().stream()
                                        .map(key -> KeyCodec.recordKey(lookup.partition(), key)),
                        key ->
                                UpcomingReads.row(ShardTable.TOMBSTONES, key)
                                        .andThen(UpcomingReads.row(ShardTable.RECORDS, key))));
        List<PurgeLookup.Entry> entries = new ArrayList<>();
        for (Key key : lookup.keys()) {
            byte[] recordKey = KeyCodec.recordKey(lookup.partition(), key);
            ByteBuffer row = rows.get(ShardTable.TOMBSTONES, recordKey);
            try {
                PurgeLookup.Entry entry =
                        row == null
                                ? null
                                : PurgeLookup.Entry.of(
                                        SideTableReader.decodeTombstoneEntry(key, row),
                                        record(recordKey));
                if (entry != null) {
                    entries.add(entry);
                }
            } catch (MalformedException e) {
                view.reportCorruption(ShardTable.TOMBSTONES, e);
            }
        }
        return entries;
    }

    private RecordLookup record(byte[] recordKey) {
        RecordLookup buffered = overlays.get(recordKey);
        return buffered != null ? buffered : view.record(recordKey);
    }

    private Page<FoldScan.Entry, Key> foldCandidates(FoldScan scan) {
        Range range = range(ShardTable.FOLDS, scan.partition(), scan.key());
        if (scan.isSingleKey()) {
            byte[] exactKey =
                    KeyCodec.recordKey(scan.partition(), Objects.requireNonNull(scan.key()));
            range =
                    new Range(
                            ShardTable.FOLDS,
                            range.prefix(),
                            exactKey,
                            row -> Arrays.equals(row, exactKey));
        }
        return readPage(
                range,
                Integer.MAX_VALUE,
                MAX_FOLD_SCAN_PAGE_BYTES,
                (row, value) -> {
                    Key key = ReadView.keyOf(row);
                    Input in = new Input(value);
                    long commit = in.u64();
                    List<CounterSubtotalVersion> indexedTotals = CounterSubtotalVersion.decode(in);
                    CausalContext listedContext =
                            in.remaining() == 0
                                    ? CausalContext.EMPTY
                                    : VersionCodec.decodeContext(in);
                    RecordLookup current = record(row);
                    FoldScan.Entry entry =
                            current instanceof RecordLookup.Found(StoredRecord record)
                                            && record.verified()
                                    ? new FoldScan.Entry(
                                            key,
                                            record.replicaCount(),
                                            commit,
                                            CounterFolding.unchangedCandidates(
                                                    record.siblings(),
                                                    indexedTotals,
                                                    listedContext))
                                    : null;
                    return new Decoded<>(
                            entry,
                            key,
                            Math.max(MIN_BYTES_PER_KEY, current.siblings().sizeBytes()));
                });
    }

    private Page<ExpiryScan.Entry, ExpiryScan.Entry> expiries(ExpiryScan scan) {
        byte[] prefix = ExpiryRows.prefix(scan.forRegisters());
        ExpiryScan.Entry after = scan.after();
        byte[] from =
                after == null
                        ? prefix
                        : KeyRange.successor(
                                ExpiryRows.key(
                                        scan.forRegisters(),
                                        after.expiresAtMillis(),
                                        KeyCodec.recordKey(after.partition(), after.key())));
        return readPage(
                new Range(
                        ShardTable.EXPIRIES,
                        prefix,
                        from,
                        row -> ExpiryRows.isDue(row, scan.untilMillis())),
                scan.maxRows(),
                Long.MAX_VALUE,
                (row, _) -> {
                    ExpiryScan.Entry entry = ExpiryRows.decode(row);
                    return new Decoded<>(entry, entry, 0);
                });
    }

    private static Range range(ShardTable table, PartitionId partition, @Nullable Key after) {
        byte[] prefix = RowKeys.partition(partition);
        return Range.after(
                table, prefix, after == null ? prefix : KeyCodec.recordKey(partition, after));
    }

    private Page<HintScan.Entry, Long> hints(
            HintScan scan, SideTableReader.UnreadableHintListener onCorruptHint) {
        SortedSet<Long> corruptOrders = new TreeSet<>();
        Range range =
                Range.after(
                        ShardTable.HINT_ORDER,
                        RowKeys.hintTargetPrefix(scan.target()),
                        RowKeys.hintOrder(scan.target(), scan.afterOrder()));
        IndexLookups lookups =
                new IndexLookups(
                        view,
                        ShardTable.HINT_ORDER,
                        false,
                        ShardTable.HINTS,
                        (entry, value) -> hintKey(scan, range, entry, value));
        view.expect(lookups);
        int[] remaining = {scan.maxHints()};
        Decoder<HintScan.Entry, Long> decoder =
                (row, value) -> {
                    lookups.onEntry(row, --remaining[0]);
                    long order = ByteBuffer.wrap(row).getLong(row.length - Long.BYTES);
                    corruptOrders.add(order); // removed again if decoding succeeds
                    HintCodec.OrderIndexRow indexRow = HintCodec.decodeRow(value);
                    corruptOrders.remove(order);
                    Slot.Hint slot = new Slot.Hint(scan.target(), indexRow.key());
                    if (SideTableReader.hint(rows, slot) instanceof HintLookup.Found(Hint hint)
                            && hint.order() == order) {
                        return new Decoded<>(
                                new HintScan.Entry(indexRow.key(), hint),
                                order,
                                indexRow.accountedBytes());
                    }
                    onCorruptHint.onUnreadable(slot, order);
                    return new Decoded<>(null, order, indexRow.accountedBytes());
                };
        Page<HintScan.Entry, Long> page =
                readPage(range, scan.maxHints(), scan.maxBytes(), decoder);
        if (!corruptOrders.isEmpty()) {
            SideTableReader.findHintsByOrder(rows, scan.target(), corruptOrders, onCorruptHint);
        }
        return page;
    }

    private static byte @Nullable [] hintKey(
            HintScan scan, Range range, byte[] entry, ByteBuffer value) {
        try {
            return Arrays.mismatch(entry, range.prefix()) == range.prefix().length
                    ? RowKeys.hint(new Slot.Hint(scan.target(), HintCodec.decodeRow(value).key()))
                    : null;
        } catch (MalformedException _) {
            return null;
        }
    }
}
