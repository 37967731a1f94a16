package coterie.storage.core.read;

import coterie.ring.Key;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.RegisterRow;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.scan.ListedRecord;
import coterie.storage.scan.Listing;
import coterie.storage.scan.Listing.Merged.Pages;
import coterie.storage.scan.Page;
import coterie.storage.scan.RangeEntry;
import coterie.storage.scan.RegisterListing;
import coterie.storage.scan.ShardTable;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Reads a {@link Listing.Merged}. It finds each partition's next key in the index, and repeatedly
 * reads a short page of the partition whose next key is the smallest, until enough keys precede all
 * that is unread.
 *
 * @param <E> an entry of a page
 */
public final class MergedListingReader<E> {

    /** Bounds the work of one scan, deleted keys included. */
    static final long MAX_BYTES_READ = 16 * PageReader.MAX_LISTING_PAGE_BYTES;

    /**
     * A scan reads no further page once its result has this size. The last page may exceed the
     * limit, which leaves enough room for the result to fit into a message between nodes.
     */
    static final int MAX_RESULT_BYTES = 384 << 10;

    /** The rows of strong keys include their values, which stay on the heap until the scan ends. */
    private static final int MAX_ROW_BYTES = 4 << 20;

    private static final int MAX_KEYS_AT_A_TIME = 512;
    private static final int BYTES_BESIDE_KEY = 4;
    private static final int DIGEST_BYTES = 16;
    private static final int BYTES_BESIDE_STRONG_KEY = 64;

    /**
     * How to read one kind of key.
     *
     * @param read takes the index of a partition in the request, and the rest of its listing
     * @param counts whether an entry counts towards the limit
     */
    private record Source<E>(
            ShardTable index,
            BiFunction<Integer, Listing, Page<E, byte[]>> read,
            Function<E, byte[]> keyOf,
            Predicate<E> counts,
            ToLongFunction<E> rowBytes,
            int bytesBesideKey) {}

    private final class Partition {
        final int index;
        final Listing listing;
        final List<E> entries = new ArrayList<>(0);
        byte @Nullable [] readUpTo;
        byte[] nextKey = {};
        boolean hasMore;
        int keysAtATime;

        Partition(int index, Listing listing, int keysAtATime) {
            this.index = index;
            this.listing = listing;
            this.readUpTo = listing.after();
            this.keysAtATime = keysAtATime;
        }
    }

    private final RangeReader ranges;
    private final Source<E> source;
    private final PriorityQueue<Partition> unread =
            new PriorityQueue<>((a, b) -> Arrays.compareUnsigned(a.nextKey, b.nextKey));

    /** The keys that have been read, but that an unread key may still precede. */
    private final PriorityQueue<byte[]> unmergedKeys = new PriorityQueue<>(Arrays::compareUnsigned);

    /** Every partition has been read at least up to this key. */
    private byte[] mergedUpTo = {};

    private int missingKeys;
    private int resultBytes;
    private long rowBytes;

    private MergedListingReader(RangeReader ranges, Source<E> source, int limit) {
        this.ranges = ranges;
        this.source = source;
        this.missingKeys = limit;
    }

    public static Pages<byte[]> read(RangeReader ranges, Listing.Merged.OfKeys scan) {
        Source<byte[]> source =
                new Source<>(
                        ShardTable.LISTING,
                        (_, rest) -> ranges.keys(rest),
                        key -> key,
                        _ -> true,
                        _ -> 0,
                        BYTES_BESIDE_KEY);
        return new MergedListingReader<>(ranges, source, scan.limit()).read(scan.partitions());
    }

    public static Pages<ListedRecord> read(RangeReader ranges, Listing.Merged.OfRecords scan) {
        AtomicLong room = new AtomicLong(scan.maxRecordBytes());
        Source<ListedRecord> source =
                new Source<>(
                        ShardTable.LISTING,
                        (_, rest) -> ranges.list(rest, (key, record) -> listed(key, record, room)),
                        ListedRecord::key,
                        _ -> true,
                        _ -> 0,
                        BYTES_BESIDE_KEY + DIGEST_BYTES);
        return new MergedListingReader<>(ranges, source, scan.limit()).read(scan.partitions());
    }

    private static ListedRecord listed(Key key, RecordLookup record, AtomicLong room) {
        Siblings siblings = record.siblings();
        long bytes = ListedRecord.bytesOf(siblings);
        if (record.needsRecovery() || record.isLost() || bytes > ListedRecord.MAX_BYTES) {
            return new ListedRecord(key.bytes(), null, null);
        }
        return new ListedRecord(
                key.bytes(),
                new ReplicatedRecord(siblings, 1).digest(key),
                room.addAndGet(-bytes) >= 0 ? siblings : null);
    }

    public static Listing.Merged.RegisterPages read(
            RangeReader ranges, Listing.Merged.OfRegisters scan) {
        List<Listing> listings = scan.partitions().stream().map(RegisterListing::keys).toList();
        List<RegisterRow> partitionRows =
                ranges.partitionRows(listings.stream().map(Listing::partition).toList());
        Source<RangeEntry<RegisterRow>> source =
                new Source<>(
                        ShardTable.REGISTER_LISTING,
                        (index, rest) -> {
                            Page<RangeEntry<RegisterRow>, Key> page =
                                    ranges.registers(
                                            scan.partitions().get(index).of(rest),
                                            partitionRows.get(index));
                            Key last = page.resumeAfter();
                            return new Page<>(page.entries(), last == null ? null : last.bytes());
                        },
                        entry -> entry.key().bytes(),
                        entry -> entry instanceof RangeEntry.Stored,
                        entry ->
                                entry instanceof RangeEntry.Stored<RegisterRow> row
                                        ? row.value().sizeBytes()
                                        : 0,
                        BYTES_BESIDE_STRONG_KEY);
        return new Listing.Merged.RegisterPages(
                partitionRows,
                new MergedListingReader<>(ranges, source, scan.limit()).read(listings));
    }

    private Pages<E> read(List<Listing> listings) {
        // Keys are spread over partitions by hash. Reading each partition's mean share plus one
        // standard deviation therefore spares most partitions a second read.
        double share = (double) missingKeys / listings.size();
        int keysAtATime = (int) Math.ceil(share + Math.sqrt(share));
        List<byte @Nullable []> firstKeys = ranges.firstKeys(source.index(), listings);
        List<Partition> partitions = new ArrayList<>(listings.size());
        for (int i = 0; i < listings.size(); i++) {
            partitions.add(new Partition(i, listings.get(i), keysAtATime));
            enqueue(partitions.get(i), firstKeys.get(i));
        }
        while (!unread.isEmpty()
                && missingKeys > 0
                && ranges.bytesRead() < MAX_BYTES_READ
                && rowBytes < MAX_ROW_BYTES
                && resultBytes < MAX_RESULT_BYTES) {
            readPage(unread.remove());
            mergeKeys();
        }
        return new Pages<>(partitions.stream().map(this::pageOf).toList(), missingKeys <= 0);
    }

    private void enqueue(Partition partition, byte @Nullable [] nextKey) {
        partition.hasMore = nextKey != null;
        if (nextKey != null) {
            partition.nextKey = nextKey;
            unread.add(partition);
        }
    }

    private void readPage(Partition partition) {
        mergedUpTo = partition.nextKey;
        int limit = Math.min(partition.keysAtATime, Math.min(missingKeys, MAX_KEYS_AT_A_TIME));
        partition.keysAtATime = 2 * limit;
        Page<E, byte[]> page =
                source.read()
                        .apply(partition.index, partition.listing.rest(partition.readUpTo, limit));
        for (E entry : page.entries()) {
            byte[] key = source.keyOf().apply(entry);
            partition.entries.add(entry);
            rowBytes += source.rowBytes().applyAsLong(entry);
            resultBytes += key.length + source.bytesBesideKey();
            if (source.counts().test(entry)) {
                unmergedKeys.add(key);
            }
        }
        byte[] last = page.resumeAfter();
        partition.readUpTo = last;
        if (last == null) {
            enqueue(partition, null);
        } else {
            // Count the resume keys that this page adds to the reply. Most partitions resume at
            // mergedUpTo, which the reply omits when it repeats. This one resumes at its own last
            // key, so the reply holds that key, and then mergedUpTo again for the next partition.
            resultBytes += last.length + mergedUpTo.length;
            List<Listing> rest = List.of(partition.listing.rest(last, limit));
            enqueue(partition, ranges.firstKeys(source.index(), rest).getFirst());
        }
    }

    private void mergeKeys() {
        Partition next = unread.peek();
        while (!unmergedKeys.isEmpty()
                && (next == null
                        || Arrays.compareUnsigned(unmergedKeys.element(), next.nextKey) < 0)) {
            mergedUpTo = later(unmergedKeys.remove(), mergedUpTo);
            missingKeys--;
        }
    }

    private Page<E, byte[]> pageOf(Partition partition) {
        return new Page<>(
                partition.entries,
                partition.hasMore ? later(partition.readUpTo, mergedUpTo) : null);
    }

    private static byte[] later(byte @Nullable [] first, byte[] second) {
        return first != null && Arrays.compareUnsigned(first, second) > 0 ? first : second;
    }
}
