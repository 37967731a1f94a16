package coterie.storage.core.memtable;

import coterie.storage.codec.KeyCodec;
import coterie.storage.core.tables.KeyedHash;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.scan.KeyRange;
import coterie.storage.scan.ShardTable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The runs of deleted keys that scans have passed, so that later scans can skip them. It describes
 * the merged view of all layers, so a flush does not affect it. The writer splits a run when a key
 * inside it changes. Thread-safe.
 */
public final class DeletedRunCache {

    static final long MAX_HEAP_BYTES = 4L << 20;

    /** A shorter run is cheaper to read than to skip. */
    static final int MIN_RUN_ROWS = 4;

    /** A scan caches nothing if more rows of its range change while it runs. */
    static final int MAX_CONCURRENT_CHANGES = 4_096;

    private record CachedRun(long generation, RunTree tree) {}

    /** The disjoint runs of each table, by their first row. */
    private final Map<ShardTable, NavigableMap<byte[], CachedRun>> runs =
            new EnumMap<>(ShardTable.class);

    private final List<Session> sessions = new ArrayList<>();
    private final KeyedHash hash;
    private final ReentrantLock lock = new ReentrantLock();
    private long heapBytes;

    DeletedRunCache(KeyedHash hash) {
        this.hash = hash;
    }

    /**
     * Removes a changed key from the cached runs. The writer must call this after the change has
     * become visible to scans. Otherwise a scan that starts in between could cache the key as
     * deleted again.
     */
    void onRecordChanged(byte[] recordKey) {
        onChanged(ShardTable.RECORDS, ShardTable.LISTING, recordKey);
    }

    /**
     * Removes a changed strong key from the cached runs. As for a record, the writer must call this
     * after the change has become visible to scans.
     */
    void onRegisterChanged(byte[] rowKey) {
        boolean isPartitionRow = rowKey.length == Short.BYTES;
        if (!isPartitionRow) {
            onChanged(ShardTable.REGISTERS, ShardTable.REGISTER_LISTING, rowKey);
        }
    }

    private void onChanged(ShardTable table, ShardTable index, byte[] recordKey) {
        lock.lock();
        try {
            if (heapBytes > 0 || !sessions.isEmpty()) {
                invalidate(table, recordKey);
                invalidate(index, KeyCodec.listingKeyOf(recordKey));
            }
        } finally {
            lock.unlock();
        }
    }

    private void invalidate(ShardTable table, byte[] row) {
        cutOut(table, row, row);
        for (Session session : sessions) {
            session.recordChange(table, row);
        }
    }

    private NavigableMap<byte[], CachedRun> runsOf(ShardTable table) {
        return runs.computeIfAbsent(table, _ -> new TreeMap<>(Arrays::compareUnsigned));
    }

    /** Returns the last run that overlaps the inclusive range, or null. */
    private @Nullable CachedRun overlapping(ShardTable table, byte[] first, byte[] last) {
        Map.Entry<byte[], CachedRun> entry = runsOf(table).floorEntry(last);
        CachedRun run = entry == null ? null : entry.getValue();
        return run != null && Arrays.compareUnsigned(run.tree.total().last(), first) >= 0
                ? run
                : null;
    }

    private void cutOut(ShardTable table, byte[] first, byte[] last) {
        for (CachedRun run = overlapping(table, first, last);
                run != null;
                run = overlapping(table, first, last)) {
            remove(table, run);
            put(table, run.generation, RunTree.before(run.tree, first));
            put(table, run.generation, RunTree.after(run.tree, last));
        }
    }

    private void remove(ShardTable table, CachedRun run) {
        runsOf(table).remove(run.tree.total().first());
        heapBytes -= RunTree.heapBytes(run.tree);
    }

    private void put(ShardTable table, long generation, @Nullable RunTree tree) {
        if (tree != null) {
            runsOf(table).put(tree.total().first(), new CachedRun(generation, tree));
            heapBytes += RunTree.heapBytes(tree);
        }
    }

    /**
     * Drops the shortest runs and enlarges the blocks of the others, so any one run always fits.
     */
    private void shrink() {
        for (long rows = 2L * MIN_RUN_ROWS; heapBytes > MAX_HEAP_BYTES / 2; rows *= 4) {
            for (ShardTable table : runs.keySet()) {
                for (CachedRun run : List.copyOf(runsOf(table).values())) {
                    remove(table, run);
                    if (run.tree.total().rows() >= rows) {
                        put(table, run.generation, RunTree.coarsen(run.tree, rows));
                    }
                }
            }
        }
    }

    long heapBytes() {
        lock.lock();
        try {
            return heapBytes;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Begins a scan from {@code lower} to before {@code upper}. The scan must take its snapshot
     * afterwards.
     *
     * @param generation runs that were cached with another generation are ignored
     */
    public Session open(ShardTable table, byte[] lower, byte[] upper, long generation) {
        Session session = new Session(table, lower, upper, generation);
        lock.lock();
        try {
            sessions.add(session);
        } finally {
            lock.unlock();
        }
        return session;
    }

    /** One scan's access to the cache. */
    public final class Session implements AutoCloseable {
        private final ShardTable table;
        private final byte[] lower;
        private final byte[] upper;
        private final long generation;
        private final List<RunTree> foundRuns = new ArrayList<>();
        private final List<byte[]> changedRows = new ArrayList<>();

        private Session(ShardTable table, byte[] lower, byte[] upper, long generation) {
            this.table = table;
            this.lower = lower;
            this.upper = upper;
            this.generation = generation;
        }

        public boolean contains(byte[] row) {
            return Arrays.compareUnsigned(row, lower) >= 0
                    && Arrays.compareUnsigned(row, upper) < 0;
        }

        private void recordChange(ShardTable changedTable, byte[] row) {
            if (changedTable == table
                    && contains(row)
                    && changedRows.size() <= MAX_CONCURRENT_CHANGES) {
                changedRows.add(row);
            }
        }

        /** Returns the block of one row. The digest is {@code NONE} if it has no tombstone. */
        public RunTree.Block blockOf(byte[] row, VersionDigest digest) {
            return new RunTree.Block(row, row, 1, digest.isNone() ? 0 : 1, digest, hash.of(row));
        }

        /** Returns the cached rows that the scan would read next, beginning with this one. */
        public @Nullable RunTree startingAt(byte[] row, boolean reverse) {
            CachedRun run;
            lock.lock();
            try {
                run = overlapping(table, row, row);
            } finally {
                lock.unlock();
            }
            if (run == null || run.generation != generation) {
                return null;
            }
            RunTree rest =
                    RunTree.before(
                            RunTree.from(run.tree, reverse ? lower : row),
                            reverse ? KeyRange.successor(row) : upper);
            return rest != null
                            && Arrays.equals(
                                    row, reverse ? rest.total().last() : rest.total().first())
                    ? rest
                    : null;
        }

        public void add(RunTree run) {
            if (run.total().rows() >= MIN_RUN_ROWS) {
                foundRuns.add(run);
            }
        }

        /**
         * Ends the scan, and caches the runs that it found. Rows that the writer changed during the
         * scan are cut out, because the scan's snapshot may show a key as deleted that is live
         * again.
         */
        @Override
        public void close() {
            lock.lock();
            try {
                sessions.remove(this);
                if (foundRuns.isEmpty() || changedRows.size() > MAX_CONCURRENT_CHANGES) {
                    return;
                }
                for (RunTree run : foundRuns) {
                    cutOut(table, run.total().first(), run.total().last());
                    put(table, generation, run);
                }
                changedRows.forEach(row -> cutOut(table, row, row));
                if (heapBytes > MAX_HEAP_BYTES) {
                    shrink();
                }
            } finally {
                lock.unlock();
            }
        }
    }
}
