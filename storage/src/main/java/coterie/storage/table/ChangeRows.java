package coterie.storage.table;

import coterie.ring.Key;
import coterie.ring.Partitioner;
import coterie.storage.ChangeFilter;
import coterie.storage.ChangePosition;
import coterie.storage.ChangeScan;
import coterie.storage.Stamp;
import coterie.storage.StampScan;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.CellCodec;
import coterie.storage.codec.ChangeCodec;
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
public final class ChangeRows {
    static final byte[] RUNS = {0};
    static final int FEED = 1;
    static final int BY_POSITION = 2;
    static final int BY_KEY = 3;

    private final Rows rows;

    /**
     * The state of a bucket's index.
     *
     * @param id 0 while the index is being removed
     * @param list the next listing to index: that of a partition's records if even, else its cells
     * @param after the last key of that listing that was indexed, or empty
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Feed(long id, int list, byte[] after) {
        boolean isIndexed(Partitioner partitioner) {
            return list >= 2 * partitioner.partitions();
        }
    }

    /** A key's position and stamp. */
    record Place(long position, Stamp stamp) {}

    private interface Decoder<T> {
        T decode(Input in) throws MalformedException;
    }

    public ChangeRows(Rows rows) {
        this.rows = rows;
    }

    static Output prefix(int kind, String bucket) {
        Output out = new Output(0);
        out.u8(kind);
        out.bytes(bucket.getBytes(StandardCharsets.US_ASCII));
        out.u8(0);
        return out;
    }

    static byte[] byPosition(String bucket, boolean ofCells, long position) {
        Output out = prefix(BY_POSITION, bucket);
        out.u8(ofCells ? 1 : 0);
        out.u64(position);
        return out.toBytes();
    }

    static byte[] byKey(Key key, boolean ofCells) {
        Output out = prefix(BY_KEY, key.bucket());
        out.u8(ofCells ? 1 : 0);
        out.bytes(key.bytes());
        return out.toBytes();
    }

    private <T> @Nullable T decode(@Nullable ByteBuffer value, Decoder<T> decoder) {
        try {
            return value == null ? null : decoder.decode(new Input(CellCodec.decode(value)));
        } catch (MalformedException e) {
            rows.damaged(ShardTable.CHANGES, e);
            return null;
        }
    }

    @Nullable Feed feed(String bucket) {
        return decode(
                rows.get(ShardTable.CHANGES, prefix(FEED, bucket).toBytes()),
                in -> new Feed(in.u64(), in.u16(), in.bytes(in.remaining())));
    }

    @Nullable Place place(byte[] byKey) {
        return decode(
                rows.get(ShardTable.CHANGES, byKey),
                in -> new Place(in.u64(), ChangeCodec.stamp(in)));
    }

    /** The first position of each remembered run, oldest first. */
    List<ChangePosition> runs() {
        List<ChangePosition> runs =
                decode(
                        rows.get(ShardTable.CHANGES, RUNS),
                        in -> {
                            List<ChangePosition> all = new ArrayList<>();
                            while (in.remaining() > 0) {
                                all.add(ChangeCodec.position(in));
                            }
                            return all;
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
                    if (Key.isBucket(name)) {
                        buckets.add(name);
                    }
                    return true;
                });
        return buckets;
    }

    /** The greatest position of any row, by a walk over all of them. */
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

    /** The part of a position that is valid on this disk: none beyond the end of its run. */
    private static long validPart(ChangePosition position, List<ChangePosition> runs) {
        for (int i = 0; i < runs.size(); i++) {
            if (runs.get(i).run() == position.run()) {
                return i + 1 == runs.size()
                        ? position.number()
                        : Math.min(position.number(), runs.get(i + 1).number() - 1);
            }
        }
        return 0;
    }

    /**
     * Reads a page without its contexts. No commit may become visible meanwhile.
     *
     * @param sequence the shard's synced sequence number, read before the rows
     */
    public ChangeScan.@Nullable Result page(
            ChangeScan scan, Partitioner partitioner, long sequence) {
        ChangeFilter filter = scan.filter();
        Feed feed = feed(filter.bucket());
        if (feed == null || feed.id() != scan.feedId()) {
            return null;
        }
        List<ChangePosition> runs = runs();
        ChangePosition after = scan.after();
        long from = after == null ? sequence : validPart(after, runs);
        byte[] start = byPosition(filter.bucket(), filter.ofCells(), from);
        List<ChangeScan.Entry> entries = new ArrayList<>();
        long[] to = {from};
        int[] examined = {0};
        boolean[] isAtEnd = {true};
        Rows.Visitor visitor =
                (key, value) -> {
                    if (entries.size() >= scan.maxRows() || examined[0]++ == ChangeScan.MAX_ROWS) {
                        isAtEnd[0] = false;
                        return false;
                    }
                    to[0] = positionOf(key);
                    ChangeScan.Entry entry = decode(value, in -> entry(filter.bucket(), to[0], in));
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
                new ChangePosition(runs.isEmpty() ? 0 : runs.getLast().run(), from),
                entries,
                to[0],
                isAtEnd[0],
                feed.isIndexed(partitioner));
    }

    private static ChangeScan.Entry entry(String bucket, long position, Input in)
            throws MalformedException {
        Stamp stamp = ChangeCodec.stamp(in);
        return new ChangeScan.Entry(
                position, Key.of(bucket, in.bytes(in.remaining())), stamp, CausalContext.EMPTY);
    }

    /** The runs are read last: a run's first commit makes them visible before its other rows. */
    public List<Stamp> stamps(StampScan scan) {
        List<@Nullable Place> places = new ArrayList<>();
        scan.keys().forEach(key -> places.add(place(byKey(key, scan.ofCells()))));
        long upTo = validPart(scan.upTo(), runs());
        List<Stamp> stamps = new ArrayList<>();
        for (Place place : places) {
            stamps.add(place != null && place.position() <= upTo ? place.stamp() : Stamp.NONE);
        }
        return stamps;
    }
}
