package coterie.storage.core.trees;

import coterie.ring.HashRange;
import coterie.ring.Key;
import coterie.ring.Partitioner;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.KeyCodec;
import coterie.storage.core.memtable.OverlayStack;
import coterie.storage.core.memtable.WriteBuffers;
import coterie.storage.core.read.BucketNames;
import coterie.storage.core.read.PageReader;
import coterie.storage.core.runtime.EngineRuntime;
import coterie.storage.core.tables.ClosedStoreException;
import coterie.storage.core.tables.DigestedRow;
import coterie.storage.core.tables.ReadView;
import coterie.storage.core.tables.SortedTables;
import coterie.storage.core.tables.Tables;
import coterie.storage.merkle.CollectionSegments;
import coterie.storage.merkle.SegmentScan;
import coterie.storage.merkle.TreeContribution;
import coterie.storage.scan.KeyRange;
import coterie.storage.scan.Page;
import coterie.storage.scan.Scan;
import coterie.storage.table.RowKeys;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Computes the unknown sums of {@link CollectionSegments}, and finds the boundaries of a shard that
 * started without saved ones. The writer calls it, but pages are read in the background, one at a
 * time, so that writes do not wait for the disk.
 */
final class SegmentIndexer {
    private static final int PAGE_RECORDS = 256;
    private static final long PAGE_BYTES = 1L << 20;
    private static final int PAGE_LISTED_KEYS = 2_048;
    private static final long RETRY_NANOS = 1_000_000_000L;

    private final Tables tables;
    private final DigestedTable table;
    private final Partitioner partitioner;
    private final CollectionSegments segments;
    private final EngineRuntime runtime;

    private byte[] nextListingKey = {0};
    private boolean isReading;
    private long pausedUntilNanos;

    /** Applies the page that has been read. */
    private volatile @Nullable Runnable completion;

    SegmentIndexer(
            Tables tables,
            DigestedTable table,
            Partitioner partitioner,
            CollectionSegments segments,
            EngineRuntime runtime) {
        this.tables = tables;
        this.table = table;
        this.partitioner = partitioner;
        this.segments = segments;
        this.runtime = runtime;
        this.pausedUntilNanos = runtime.nanos();
        if (!segments.hasAllBoundaries()) {
            // One page is usually enough for a shard without large collections.
            findBoundaries(nextListingKey).run();
        }
    }

    /** Returns the time until {@link #advance} has work, assuming no further writes. */
    long waitNanos() {
        if (isReading) {
            return completion == null ? Long.MAX_VALUE : 0;
        }
        return segments.hasAllBoundaries() && segments.pendingScan() == null
                ? Long.MAX_VALUE
                : Math.max(0, pausedUntilNanos - runtime.nanos());
    }

    void advance(WriteBuffers buffers) {
        Runnable finished = completion;
        if (finished != null) {
            completion = null;
            isReading = false;
            finished.run();
        }
        if (isReading || waitNanos() > 0) {
            return;
        }
        if (segments.hasAllBoundaries()) {
            SegmentScan scan = Objects.requireNonNull(segments.pendingScan());
            Key after = scan.position();
            submit(() -> readPage(scan, after, buffers.syncedOverlays()));
        } else {
            byte[] from = nextListingKey;
            submit(() -> findBoundaries(from));
        }
    }

    private void submit(Supplier<Runnable> read) {
        // Assume that the read fails, and wait before retrying. A successful read replaces this
        // deadline.
        pausedUntilNanos = runtime.nanos() + RETRY_NANOS;
        isReading =
                runtime.submitBackgroundRead(
                        false,
                        () -> {
                            completion = attempt(read);
                            runtime.wakeWriter();
                        });
    }

    /**
     * Runs a read on the background thread, and returns the action with which the writer applies
     * its result. That action pauses the indexer for as long as the read took, to leave time for
     * other scans.
     */
    private Runnable attempt(Supplier<Runnable> read) {
        try {
            long startNanos = runtime.nanos();
            Runnable applyPage = read.get();
            long endNanos = runtime.nanos();
            return () -> {
                pausedUntilNanos = endNanos + (endNanos - startNanos);
                applyPage.run();
            };
        } catch (ClosedStoreException _) {
            return () -> {};
        } catch (RuntimeException e) {
            // Rethrow the error on the writer's thread, where it stops the shard like any failed
            // read of the writer's own.
            return () -> {
                throw e;
            };
        }
    }

    private Runnable readPage(SegmentScan scan, Key after, OverlayStack overlays) {
        Page<DigestedRow, Key> page;
        try (ReadView view = tables.scanView().open()) {
            HashRange hash = new HashRange(after.hash(), after.hash());
            page =
                    table.reader()
                            .apply(
                                    new PageReader(overlays, view),
                                    new Scan(
                                            partitioner.of(after),
                                            hash,
                                            after,
                                            PAGE_RECORDS,
                                            PAGE_BYTES));
        }
        Key last = page.resumeAfter();
        Key upTo = last != null && last.compareTo(scan.end()) < 0 ? last : scan.end();
        Map<Key, @Nullable TreeContribution> records = new HashMap<>();
        for (DigestedRow entry : page.entries()) {
            if (entry.key().compareTo(upTo) <= 0) {
                records.put(entry.key(), entry.contribution());
            }
        }
        return () -> segments.addPage(scan, records, upTo);
    }

    /**
     * Searches one page of the listing index for boundaries, and returns the action that adds them.
     * It can ignore the memtables, because the writer has added the boundary of every key that was
     * written since the shard opened.
     */
    private Runnable findBoundaries(byte[] from) {
        List<Key> boundaries = new ArrayList<>();
        byte[] next = from;
        try (ReadView view = tables.scanView().open();
                SortedTables.Cursor cursor = view.cursor(table.listing())) {
            for (int i = 0; i < PAGE_LISTED_KEYS && next != null; i++) {
                next = cursor.seek(next) ? examine(cursor.key(), boundaries) : null;
            }
        }
        byte[] resumeAt = next;
        return () -> {
            boundaries.forEach(segments::addBoundary);
            if (resumeAt == null) {
                segments.onAllBoundariesAdded();
            } else {
                nextListingKey = resumeAt;
            }
        };
    }

    /** Returns where to continue, which is after the whole bucket if that has no collections. */
    private byte[] examine(ByteBuffer listingKey, List<Key> boundaries) {
        byte[] row = RowKeys.copyOf(listingKey);
        try {
            Key key = KeyCodec.decodeListingKey(ByteBuffer.wrap(row));
            if (!Key.hasCollections(key.bucket())) {
                return BucketNames.afterBucket(row, key.bucket());
            }
            if (CollectionSegments.isBoundary(key)) {
                boundaries.add(key);
            }
        } catch (MalformedException e) {
            tables.reportCorruption(table.listing(), e);
        }
        return KeyRange.successor(row);
    }
}
