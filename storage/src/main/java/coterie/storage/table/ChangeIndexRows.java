package coterie.storage.table;

import coterie.ring.Key;
import coterie.ring.Partitioner;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.ChangeCodec;
import coterie.storage.codec.RegisterRowCodec;
import coterie.storage.row.Stamp;
import coterie.storage.scan.ChangeFilter;
import coterie.storage.scan.ChangePosition;
import coterie.storage.scan.ChangeScan;
import coterie.storage.scan.ShardTable;
import coterie.storage.scan.StampScan;
import coterie.storage.version.CausalContext;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Reads the rows of {@link ShardTable#CHANGES}, whose layout is in {@code storage/FORMATS.md}. A
 * corrupt row is reported and counts as missing.
 */
public final class ChangeIndexRows {
    static final byte[] RUNS_KEY = {0};
    static final int FEED = 1;
    static final int BY_POSITION = 2;
    static final int BY_KEY = 3;

    private final Rows rows;

    /**
     * The state of a bucket's index.
     *
     * @param feedId the feed's id, or 0 while the index is being removed
     * @param listingIndex the next key listing to index: 2p for the ordinary keys of partition p,
     *     and 2p + 1 for its strong keys
     * @param after the last key of that listing that was indexed, or empty
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record IndexState(long feedId, int listingIndex, byte[] after) {
        boolean isComplete(Partitioner partitioner) {
            return listingIndex >= 2 * partitioner.partitions();
        }
    }

    /** The position and version stamp of a key's latest change. */
    record KeyIndexEntry(long position, Stamp stamp) {}

    private interface Decoder<T> {
        T decode(Input in) throws MalformedException;
    }

    public ChangeIndexRows(Rows rows) {
        this.rows = rows;
    }

    static Output prefix(int kind, String bucket) {
        Output out = new Output(0);
        out.u8(kind);
        out.bytes(bucket.getBytes(StandardCharsets.US_ASCII));
        out.u8(0);
        return out;
    }

    static byte[] byPosition(String bucket, boolean isStrong, long position) {
        Output out = prefix(BY_POSITION, bucket);
        out.u8(isStrong ? 1 : 0);
        out.u64(position);
        return out.toBytes();
    }

    public static byte[] byKey(Key key, boolean isStrong) {
        Output out = prefix(BY_KEY, key.bucket());
        out.u8(isStrong ? 1 : 0);
        out.bytes(key.bytes());
        return out.toBytes();
    }

    private <T> @Nullable T decode(@Nullable ByteBuffer value, Decoder<T> decoder) {
        try {
            return value == null ? null : decoder.decode(new Input(RegisterRowCodec.decode(value)));
        } catch (MalformedException e) {
            rows.reportCorruption(ShardTable.CHANGES, e);
            return null;
        }
    }

    @Nullable IndexState indexState(String bucket) {
        return decode(
                rows.get(ShardTable.CHANGES, prefix(FEED, bucket).toBytes()),
                in -> new IndexState(in.u64(), in.u16(), in.bytes(in.remaining())));
    }

    @Nullable KeyIndexEntry keyEntry(byte[] rowKey) {
        return decode(
                rows.get(ShardTable.CHANGES, rowKey),
                in -> new KeyIndexEntry(in.u64(), ChangeCodec.decodeStamp(in)));
    }

    /** The first position of each remembered process run, oldest first. */
    List<ChangePosition> processRunStarts() {
        List<ChangePosition> runs =
                decode(
                        rows.get(ShardTable.CHANGES, RUNS_KEY),
                        in -> {
                            List<ChangePosition> runStarts = new ArrayList<>();
                            while (in.remaining() > 0) {
                                runStarts.add(ChangeCodec.decodePosition(in));
                            }
                            return runStarts;
                        });
        return runs == null ? List.of() : runs;
    }

    /** The buckets that have an index. */
    public SortedSet<String> buckets() {
        SortedSet<String> buckets = new TreeSet<>();
        rows.walk(
                ShardTable.CHANGES,
                new byte[] {FEED},
                null,
                (key, _) -> {
                    String name =
                            StandardCharsets.US_ASCII
                                    .decode(
                                            key.slice(
                                                    key.position() + 1,
                                                    Math.max(0, key.remaining() - 2)))
                                    .toString();
                    if (Key.isClientBucket(name)) {
                        buckets.add(name);
                    }
                    return true;
                });
        return buckets;
    }

    /** Scans all rows for the greatest position. */
    long greatestPosition() {
        long[] greatest = {0};
        rows.walk(
                ShardTable.CHANGES,
                new byte[] {BY_POSITION},
                null,
                (key, _) -> {
                    greatest[0] = Math.max(greatest[0], positionOf(key));
                    return true;
                });
        return greatest[0];
    }

    private static long positionOf(ByteBuffer key) {
        return key.remaining() < Long.BYTES ? 0 : key.getLong(key.limit() - Long.BYTES);
    }

    /**
     * Returns a position's number, capped at the last position that this disk has from the same
     * process run, or 0 if that run is unknown.
     */
    private static long clampToProcessRun(ChangePosition position, List<ChangePosition> runs) {
        for (int i = 0; i < runs.size(); i++) {
            if (runs.get(i).runId() == position.runId()) {
                return i + 1 == runs.size()
                        ? position.sequence()
                        : Math.min(position.sequence(), runs.get(i + 1).sequence() - 1);
            }
        }
        return 0;
    }

    /**
     * Reads a page of changes, leaving their causal contexts empty. Returns null if the bucket has
     * no index with the scan's feed id. No commit may become visible during the call.
     *
     * @param sequence the shard's synced sequence number, read before the rows
     */
    public ChangeScan.@Nullable Result page(
            ChangeScan scan, Partitioner partitioner, long sequence) {
        ChangeFilter filter = scan.filter();
        IndexState indexState = indexState(filter.bucket());
        if (indexState == null || indexState.feedId() != scan.feedId()) {
            return null;
        }
        List<ChangePosition> runs = processRunStarts();
        ChangePosition after = scan.after();
        long startPosition = after == null ? sequence : clampToProcessRun(after, runs);
        byte[] start = byPosition(filter.bucket(), filter.forRegisters(), startPosition);
        List<ChangeScan.Entry> entries = new ArrayList<>();
        long[] lastPosition = {startPosition};
        int[] examined = {0};
        boolean[] isAtEnd = {true};
        Rows.Visitor visitor =
                (key, value) -> {
                    if (entries.size() >= scan.maxRows() || examined[0]++ == ChangeScan.MAX_ROWS) {
                        isAtEnd[0] = false;
                        return false;
                    }
                    lastPosition[0] = positionOf(key);
                    ChangeScan.Entry entry =
                            decode(value, in -> entry(filter.bucket(), lastPosition[0], in));
                    if (entry != null && filter.selects(entry.key(), partitioner)) {
                        entries.add(entry);
                    }
                    return true;
                };
        if (after != null) {
            rows.walk(
                    ShardTable.CHANGES,
                    Arrays.copyOf(start, start.length - Long.BYTES),
                    start,
                    visitor);
        }
        return new ChangeScan.Result(
                new ChangePosition(runs.isEmpty() ? 0 : runs.getLast().runId(), startPosition),
                entries,
                lastPosition[0],
                isAtEnd[0],
                indexState.isComplete(partitioner));
    }

    private static ChangeScan.Entry entry(String bucket, long position, Input in)
            throws MalformedException {
        Stamp stamp = ChangeCodec.decodeStamp(in);
        return new ChangeScan.Entry(
                position, Key.of(bucket, in.bytes(in.remaining())), stamp, CausalContext.EMPTY);
    }

    /**
     * Returns the stamp of each key whose latest change is at or before the scan's position, and
     * {@link Stamp#NONE} for the other keys. The list of runs is read last, because a run's first
     * commit makes that list visible before its other rows.
     */
    public List<Stamp> stamps(StampScan scan) {
        List<@Nullable KeyIndexEntry> keyEntries = new ArrayList<>();
        scan.keys().forEach(key -> keyEntries.add(keyEntry(byKey(key, scan.forRegisters()))));
        long upTo = clampToProcessRun(scan.upTo(), processRunStarts());
        List<Stamp> stamps = new ArrayList<>();
        for (KeyIndexEntry keyEntry : keyEntries) {
            stamps.add(
                    keyEntry != null && keyEntry.position() <= upTo
                            ? keyEntry.stamp()
                            : Stamp.NONE);
        }
        return stamps;
    }
}
