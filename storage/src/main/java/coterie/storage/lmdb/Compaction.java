package coterie.storage.lmdb;

import coterie.storage.core.runtime.DiskSpace;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.core.tables.SortedTables;
import coterie.storage.core.tables.SortedTables.Transaction;
import coterie.storage.lmdb.file.DurableFile;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.RowKeys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Replaces a running shard's LMDB file with a copy that has no free pages.
 *
 * <p>Rows are copied in key order, in short steps between the shard's commits. Each commit is
 * repeated on the part that is already copied, so no long read transaction makes the old file grow.
 * The finished copy equals the original, and replaces it by a rename. A crash before that leaves
 * only a directory that the next start deletes.
 *
 * <p>All state is guarded by the monitor of the shard's tables.
 */
final class Compaction implements LmdbTables.Observer {

    static final String DIRECTORY_NAME = "compacting";

    /** A compaction aborts below this much free space, before clients' writes would be rejected. */
    static final long MIN_FREE_BYTES = 64L << 20;

    private static final long STEP_BYTES = 4L << 20;
    private static final int ROW_OVERHEAD_BYTES = 64;
    private static final List<ShardTable> TABLES = List.of(ShardTable.values());
    private static final List<String> FILES = List.of(LmdbTables.FILE_NAME, LockFile.FILE_NAME);

    private final LmdbTables source;
    private final Path shardDirectory;
    private final DiskSpace diskSpace;
    private final LmdbTables copy;

    private Position position = new Position(0, new byte[0]);
    private boolean isReplaced;
    private boolean isRenameSynced;
    private @Nullable String failure;

    /** All rows up to this key of this table are copied. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Position(int tableIndex, byte[] key) {

        boolean covers(ShardTable otherTable, byte[] otherKey) {
            int otherIndex = TABLES.indexOf(otherTable);
            return otherIndex == tableIndex
                    ? Arrays.compareUnsigned(otherKey, key) <= 0
                    : otherIndex < tableIndex;
        }
    }

    /**
     * @throws IOException if the disk has no space for the copy
     */
    Compaction(
            LmdbTables source, Path shardDirectory, StorageSettings settings, DiskSpace diskSpace)
            throws IOException {
        this.source = source;
        this.shardDirectory = shardDirectory;
        this.diskSpace = diskSpace;
        synchronized (source) {
            if (source.isClosed()) {
                throw new IOException("the node is stopping");
            }
            requireDiskSpace(source.usage().usedBytes());
            deleteLeftovers(shardDirectory);
            // An earlier compaction may have failed to sync its rename. Sync it now, because this
            // compaction replaces the observer that would retry before the next commit.
            DurableFile.syncDirectory(shardDirectory);
            this.copy = LmdbTables.open(shardDirectory.resolve(DIRECTORY_NAME), settings);
            source.setObserver(this);
        }
    }

    static void deleteLeftovers(Path shardDirectory) throws IOException {
        for (String file : FILES) {
            Files.deleteIfExists(shardDirectory.resolve(DIRECTORY_NAME).resolve(file));
        }
        Files.deleteIfExists(shardDirectory.resolve(DIRECTORY_NAME));
    }

    private void requireDiskSpace(long bytes) throws IOException {
        long usableBytes = diskSpace.usableBytes();
        if (usableBytes < bytes + MIN_FREE_BYTES) {
            throw new IOException(
                    "compacting %s needs %s MiB of free disk space, but there are %s MiB"
                            .formatted(
                                    shardDirectory.getFileName(),
                                    (bytes + MIN_FREE_BYTES) >> 20,
                                    usableBytes >> 20));
        }
    }

    long copiedBytes() {
        return copy.endBytes();
    }

    /**
     * Copies some rows or replaces the file, and returns whether it is replaced.
     *
     * @throws IOException if the compaction has failed; the shard continues on a complete file
     */
    boolean step() throws IOException {
        synchronized (source) {
            if (failure != null) {
                throw new IOException(failure);
            }
            try {
                requireDiskSpace(0);
                if (position.tableIndex() < TABLES.size()) {
                    copyRows();
                    return false;
                }
                if (source.isPinned()) {
                    return false;
                }
                replaceFile();
            } catch (IOException | UncheckedIOException | CorruptShardException e) {
                onAbort(String.valueOf(e.getMessage()));
                throw new IOException(e.getMessage(), e);
            }
        }
        // Closes the old file outside the lock,
        // because freeing its blocks is slow and would delay commits.
        copy.close();
        return true;
    }

    private void copyRows() throws IOException {
        var _ =
                source.checkPages(
                        TABLES.get(position.tableIndex()),
                        position.key(),
                        (int) STEP_BYTES / ROW_OVERHEAD_BYTES,
                        STEP_BYTES);
        Position[] newPosition = {position};
        LmdbView view = source.compactionView();
        view.open();
        try {
            copy.write(transaction -> newPosition[0] = copyRows(view, transaction));
        } finally {
            view.close();
        }
        position = newPosition[0];
    }

    private Position copyRows(LmdbView view, LmdbTables.WriteTransaction transaction) {
        ShardTable table = TABLES.get(position.tableIndex());
        try (SortedTables.Cursor cursor = view.cursor(table)) {
            long bytes = 0;
            byte[] startKey = Arrays.copyOf(position.key(), position.key().length + 1);
            for (boolean found = cursor.seek(startKey); found; found = cursor.next()) {
                byte[] key = RowKeys.copyOf(cursor.key());
                bytes += ROW_OVERHEAD_BYTES + key.length + cursor.value().remaining();
                transaction.append(table, key, cursor.value());
                if (bytes >= STEP_BYTES) {
                    return new Position(position.tableIndex(), key);
                }
            }
        }
        return new Position(position.tableIndex() + 1, new byte[0]);
    }

    private void replaceFile() throws IOException {
        moveIntoShardDirectory(FILES.getFirst());
        isReplaced = true;
        source.swapEnvironments(copy);
        beforeCommit();
        moveIntoShardDirectory(FILES.getLast());
        deleteLeftovers(shardDirectory);
    }

    private void moveIntoShardDirectory(String file) throws IOException {
        Files.move(
                shardDirectory.resolve(DIRECTORY_NAME).resolve(file),
                shardDirectory.resolve(file),
                StandardCopyOption.ATOMIC_MOVE);
    }

    /**
     * Syncs the rename of the compacted file before the first commit to it. Otherwise a power loss
     * could bring the old file back, and lose commits that were reported as durable.
     */
    @Override
    public void beforeCommit() throws IOException {
        if (isReplaced && !isRenameSynced) {
            DurableFile.syncDirectory(shardDirectory);
            isRenameSynced = true;
            source.setObserver(null);
        }
    }

    @Override
    public void afterCommit(Consumer<Transaction> changes) {
        if (isReplaced) {
            return;
        }
        try {
            copy.write(transaction -> changes.accept(new CopiedRowsFilter(transaction, position)));
        } catch (IOException | CorruptShardException e) {
            onAbort("the copy could not be written: " + e.getMessage());
        }
    }

    /** Passes on the changes of rows that are already copied. */
    private record CopiedRowsFilter(Transaction copy, Position position) implements Transaction {

        @Override
        public void put(ShardTable table, byte[] key, byte[] bytes, int from, int length) {
            if (position.covers(table, key)) {
                copy.put(table, key, bytes, from, length);
            }
        }

        @Override
        public void remove(ShardTable table, byte[] key) {
            copy.remove(table, key);
        }

        @Override
        public void clear(ShardTable table) {
            copy.clear(table);
        }
    }

    @Override
    public void onAbort(String reason) {
        if (failure != null) {
            return;
        }
        failure = reason;
        if (!isReplaced) {
            source.setObserver(null);
        }
        copy.close();
        try {
            deleteLeftovers(shardDirectory);
        } catch (IOException _) {
            // Leave the copy's files. The next start or compaction deletes them.
        }
    }
}
