package coterie.storage.core.read;

import coterie.ring.Key;
import coterie.storage.core.memtable.DeletedRunCache;
import coterie.storage.core.memtable.RunTree;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.scan.DeletedRun;
import coterie.storage.scan.Page;
import coterie.storage.scan.RangeEntry;
import coterie.storage.scan.RangeScan;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Collects the rows of a range into a page, and combines consecutive deleted keys into runs. */
public final class RangePageBuilder<V> {

    /** Bounds the work for deleted keys that are not cached yet. */
    public static final int MAX_DELETED_ROWS_READ = 4_096;

    private final RangeScan<?> scan;
    private final boolean reverse;
    private final DeletedRunCache.Session cache;
    private final Function<byte[], Key> keyOfRow;
    private final List<RangeEntry<V>> entries = new ArrayList<>();
    private @Nullable Key lastKey;
    private int storedEntries;
    private int fullRuns;
    private int deletedRowsRead;
    private long bytes;

    /** The current run is this tree, followed by {@link #block}. */
    private @Nullable RunTree tree;

    private RunTree.@Nullable Block block;
    private int runKeys;
    private boolean isRunCached = true;

    RangePageBuilder(
            RangeScan<?> scan, DeletedRunCache.Session cache, Function<byte[], Key> keyOfRow) {
        this.scan = scan;
        this.reverse = scan.keys().reverse();
        this.cache = cache;
        this.keyOfRow = keyOfRow;
    }

    /** How many more keys with values the page can take at most. */
    int remainingRows() {
        return scan.maxRows() - storedEntries;
    }

    boolean isFull() {
        boolean hasProgress = lastKey != null || deletedRowsRead > 0;
        return hasProgress
                && (storedEntries >= scan.maxRows()
                        || entries.size()
                                >= Math.max(scan.maxRows(), RangeScan.MAX_ENTRIES_WITH_RUNS)
                        || bytes >= scan.maxBytes()
                        || fullRuns >= DeletedRun.MAX_FULL_RUNS_PER_PAGE
                        || deletedRowsRead >= MAX_DELETED_ROWS_READ);
    }

    /**
     * Adds a key that is not part of a run. Returns false if the page has no room for it.
     *
     * @param value null to pass the key without an entry
     */
    boolean tryAdd(Key key, @Nullable V value, long sizeBytes) {
        endRun(false);
        if (lastKey != null && isFull()) {
            return false;
        }
        if (value != null) {
            entries.add(new RangeEntry.Stored<>(key, value));
            storedEntries++;
        }
        lastKey = key;
        bytes += sizeBytes;
        return true;
    }

    /**
     * Adds a deleted row. If the cache knows the rows that follow, adds them too, and returns the
     * last of them.
     */
    byte @Nullable [] addDeleted(byte[] row, VersionDigest digest, long sizeBytes) {
        deletedRowsRead++;
        bytes += sizeBytes;
        RunTree cached = cache.startingAt(row, reverse);
        RunTree skipped =
                cached == null ? null : cached.limit((long) scan.maxRunKeys() - runKeys, reverse);
        RunTree.Block added = skipped == null ? cache.blockOf(row, digest) : skipped.total();
        if (skipped == null) {
            extendBlock(added);
        } else {
            endBlock();
            extendTree(skipped);
        }
        runKeys += (int) added.tombstones();
        if (runKeys == scan.maxRunKeys()) {
            fullRuns++;
            endRun(false);
        }
        return skipped == null ? null : endOf(added);
    }

    private byte[] endOf(RunTree.Block rows) {
        return reverse ? rows.first() : rows.last();
    }

    private void extendBlock(RunTree.Block next) {
        isRunCached = false;
        block = block == null ? next : reverse ? next.followedBy(block) : block.followedBy(next);
        if (block.rows() == RunTree.BLOCK_ROWS) {
            endBlock();
        }
    }

    private void endBlock() {
        if (block != null) {
            extendTree(RunTree.of(block));
            block = null;
        }
    }

    private void extendTree(RunTree next) {
        isRunCached &= tree == null;
        tree = tree == null ? next : reverse ? next.followedBy(tree) : tree.followedBy(next);
    }

    /**
     * A run without tombstones is omitted, because other replicas need not have it, unless it marks
     * where the next page begins.
     */
    private void endRun(boolean isResumePoint) {
        endBlock();
        RunTree run = tree;
        if (run == null) {
            return;
        }
        if (!isRunCached) {
            cache.add(run);
        }
        if (runKeys > 0 || isResumePoint) {
            Key key = keyOfRow.apply(endOf(run.total()));
            entries.add(
                    new RangeEntry.Deleted<>(key, new DeletedRun(runKeys, run.total().digest())));
            lastKey = key;
            bytes += key.bytes().length;
        }
        tree = null;
        runKeys = 0;
        isRunCached = true;
    }

    Page<RangeEntry<V>, Key> build(boolean hasMore) {
        endRun(hasMore);
        return new Page<>(entries, hasMore ? lastKey : null);
    }
}
