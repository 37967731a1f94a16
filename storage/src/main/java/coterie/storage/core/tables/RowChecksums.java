package coterie.storage.core.tables;

import coterie.storage.core.tables.SortedTables.Transaction;
import coterie.storage.scan.KeyRange;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.RowKeys;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a checksum of every row in a separate table, and verifies each read against it.
 *
 * <p>A checksum inside a row is lost together with the row, and a stale row still matches its own.
 * Stored apart, it also reveals a row that has vanished, returned or moved to another key
 * (Alagappan et al., "Protocol-Aware Recovery for Consensus-Based Storage", FAST 2018).
 */
public final class RowChecksums {

    private final SortedTables store;

    /**
     * Serializes commits. Each computes its checksum blocks from the previous commit, so one that
     * ran in between would have its checksums overwritten.
     */
    private final ReentrantLock commitLock = new ReentrantLock();

    private volatile ChecksumCache cache;
    private volatile boolean isEnabled;
    private volatile boolean isComplete;

    public RowChecksums(SortedTables store) {
        this.store = store;
        this.cache = new ChecksumCache(store.endBytes());
        refresh();
    }

    private void refresh() {
        readLastCommit(view -> {
            isEnabled = !isEmpty(view, ShardTable.CHECKSUMS);
            isComplete =
                    isEnabled
                            && ShardTable.CHECKSUMMED.stream()
                                    .noneMatch(table ->
                                            ChecksumBlock.read(view, table, null).isPending());
        });
    }

    private static boolean isEmpty(SortedTables.View view, ShardTable table) {
        try (SortedTables.Cursor cursor = view.cursor(table)) {
            return !cursor.seek(new byte[1]);
        }
    }

    private void readLastCommit(Consumer<SortedTables.View> reader) {
        SortedTables.View view = store.view(SortedTables.Reader.COMMIT);
        view.open();
        try {
            reader.accept(view);
        } finally {
            view.close();
        }
    }

    /** Whether the shard has begun to keep checksums. */
    public boolean isEnabled() {
        return isEnabled;
    }

    /** Whether all rows have checksums. */
    public boolean isComplete() {
        return isComplete;
    }

    /**
     * Whether this open view has checksums. A view that was opened before they were enabled has
     * none, so its reads cannot be verified.
     */
    boolean appliesTo(SortedTables.View openView) {
        return isEnabled && !isEmpty(openView, ShardTable.CHECKSUMS);
    }

    /** Reads a row, or proves that there is none. */
    @Nullable ByteBuffer get(SortedTables.View view, ShardTable table, byte[] key) {
        ByteBuffer value = view.get(table, key);
        long hash = ChecksumCache.hash(table, key);
        if (value != null
                && ChecksumCache.covers(table)
                && cache.contains(hash, ChecksumBlock.checksum(table, key, value))) {
            return value;
        }
        ChecksumBlock block = ChecksumBlock.read(view, table, key);
        if (block.isPending()) {
            return value;
        }
        int index = block.indexOf(key);
        if ((index < 0) != (value == null)) {
            throw CorruptShardException.wrongKeys(table);
        }
        if (value != null && ChecksumCache.covers(table)) {
            cache.onVerified(hash, block.checksumAt(index));
        }
        return value == null ? null : block.verify(index, key, value);
    }

    /**
     * Whether the checksums show that there is no such record, which spares a write of a new key
     * the read of a leaf. They take a hundredth of the space of 1 KiB records, so they stay in
     * memory for much longer. If they are wrong, the flush of that write finds the corruption.
     */
    boolean isNewRecord(SortedTables.View view, byte[] key) {
        if (cache.containsKey(ChecksumCache.hash(ShardTable.RECORDS, key))) {
            return false;
        }
        ChecksumBlock block = ChecksumBlock.read(view, ShardTable.RECORDS, key);
        return !block.isPending() && block.indexOf(key) < 0;
    }

    /** Begins to keep checksums. Existing rows get theirs from {@link #addToPendingRows}. */
    public void enable(long salt) throws IOException {
        commitLock.lock();
        try {
            if (isEnabled) {
                return;
            }
            List<ChecksumBlock> blocks = new ArrayList<>();
            readLastCommit(view ->
                    ShardTable.CHECKSUMMED.forEach(table ->
                            blocks.add(
                                    new ChecksumBlock(
                                            table,
                                            salt,
                                            new byte[0],
                                            null,
                                            !isEmpty(view, table),
                                            ByteBuffer.allocate(0)))));
            commitBlocks(transaction ->
                    blocks.forEach(block ->
                            transaction.putOrRemove(
                                    ShardTable.CHECKSUMS, block.rowKey(), block.encode())));
        } finally {
            commitLock.unlock();
        }
    }

    /** Returns the key from which the table's rows have no checksums, or null if all have one. */
    public byte @Nullable [] firstPendingKey(ShardTable table) {
        List<ChecksumBlock> last = new ArrayList<>();
        readLastCommit(view -> last.add(ChecksumBlock.read(view, table, null)));
        return last.getFirst().isPending() ? KeyRange.successor(last.getFirst().after()) : null;
    }

    /** Adds the missing checksums of the rows below a key, or of all rows if it is null. */
    public void addToPendingRows(ShardTable table, byte @Nullable [] end) throws IOException {
        commitLock.lock();
        try {
            ChecksumUpdate update = new ChecksumUpdate(table);
            readLastCommit(view -> {
                ChecksumBlock block = ChecksumBlock.read(view, table, null);
                if (!block.isPending()) {
                    return;
                }
                try (SortedTables.Cursor rows = view.cursor(table)) {
                    boolean hasRow = rows.seek(KeyRange.successor(block.after()));
                    while (hasRow
                            && (end == null
                                    || Arrays.compareUnsigned(RowKeys.copyOf(rows.key()), end)
                                            < 0)) {
                        update.put(RowKeys.copyOf(rows.key()), rows.value());
                        hasRow = rows.next();
                    }
                    update.computeBlocksForPendingRows(block, !hasRow);
                }
            });
            commitBlocks(update::writeTo);
        } finally {
            commitLock.unlock();
        }
    }

    private void commitBlocks(Consumer<Transaction> blocks) throws IOException {
        try {
            store.commit(blocks);
        } finally {
            // Read the flags again even after an error, because a commit that reports a failure may
            // still have taken effect.
            refresh();
        }
    }

    /** Commits changes together with their checksums. */
    public void commit(Consumer<Transaction> changes) throws IOException {
        commitLock.lock();
        try {
            if (!isEnabled) {
                store.commit(changes);
                return;
            }
            // Compute the blocks only in the first run. A compaction repeats the changes on its
            // copy after the commit, when the last commit is no longer the state before them.
            List<ChecksumUpdate> updates = new ArrayList<>();
            store.commit(transaction -> {
                if (updates.isEmpty()) {
                    Recorder recorder = new Recorder(transaction, new EnumMap<>(ShardTable.class));
                    changes.accept(recorder);
                    updates.addAll(recorder.updates().values());
                    cache = cache.grownFor(store.endBytes());
                    updates.forEach(update -> update.addTo(cache));
                    readLastCommit(view -> updates.forEach(update -> update.computeBlocks(view)));
                } else {
                    changes.accept(transaction);
                }
                updates.forEach(update -> update.writeTo(transaction));
            });
            if (!isComplete) {
                refresh();
            }
        } finally {
            commitLock.unlock();
        }
    }

    /** Passes changes on, and collects their checksums. */
    private record Recorder(Transaction target, Map<ShardTable, ChecksumUpdate> updates)
            implements Transaction {

        @Override
        public void put(ShardTable table, byte[] key, byte[] bytes, int offset, int length) {
            target.put(table, key, bytes, offset, length);
            updates.computeIfAbsent(table, ChecksumUpdate::new)
                    .put(key, ByteBuffer.wrap(bytes, offset, length));
        }

        @Override
        public void remove(ShardTable table, byte[] key) {
            target.remove(table, key);
            updates.computeIfAbsent(table, ChecksumUpdate::new).remove(key);
        }

        @Override
        public void clear(ShardTable table) {
            target.clear(table);
            updates.computeIfAbsent(table, ChecksumUpdate::new).clear();
        }

        @Override
        public void expect(UpcomingReads reads) {
            target.expect(reads);
        }
    }
}
