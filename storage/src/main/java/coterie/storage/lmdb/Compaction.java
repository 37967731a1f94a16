package coterie.storage.lmdb;

import coterie.storage.core.DiskSpace;
import coterie.storage.core.SortedTables;
import coterie.storage.core.SortedTables.Reader;
import coterie.storage.core.SortedTables.Transaction;
import coterie.storage.core.StorageSettings;
import coterie.storage.table.ShardTable;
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

    static final String DIRECTORY = "compacting";

    /** A compaction gives up before clients' writes would be rejected for lack of space. */
    static final long MIN_FREE_BYTES = 64L << 20;

    private static final long STEP_BYTES = 4L << 20;
    private static final int ROW_BYTES = 64;
    private static final List<ShardTable> TABLES = List.of(ShardTable.values());
    private static final List<String> FILES = List.of("data.mdb", "lock.mdb");

    private final LmdbTables source;
    private final Path shard;
    private final DiskSpace space;
    private final LmdbTables copy;

    private Position position = new Position(0, new byte[0]);
    private boolean isReplaced;
    private boolean isRenameSynced;
    private @Nullable String failure;

    /** All rows up to this key of this table are copied. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Position(int table, byte[] key) {

        boolean covers(ShardTable other, byte[] otherKey) {
            int place = TABLES.indexOf(other);
            return place == table ? Arrays.compareUnsigned(otherKey, key) <= 0 : place < table;
        }
    }

    /**
     * @throws IOException if the disk has no room for the copy
     */
    Compaction(LmdbTables source, Path shard, StorageSettings settings, DiskSpace space)
            throws IOException {
        this.source = source;
        this.shard = shard;
        this.space = space;
        synchronized (source) {
            if (source.isClosed()) {
                throw new IOException("the node is stopping");
            }
            requireRoom(source.fill(Reader.BACKGROUND).usedBytes());
            deleteLeftovers(shard);
            // An earlier compaction may have failed to sync its rename.
            DurableFile.syncDirectory(shard);
            this.copy = LmdbTables.open(shard.resolve(DIRECTORY), settings);
            source.observe(this);
        }
    }

    static void deleteLeftovers(Path shard) throws IOException {
        for (String file : FILES) {
            Files.deleteIfExists(shard.resolve(DIRECTORY).resolve(file));
        }
        Files.deleteIfExists(shard.resolve(DIRECTORY));
    }

    private void requireRoom(long bytes) throws IOException {
        long usable = space.usableBytes();
        if (usable < bytes + MIN_FREE_BYTES) {
            throw new IOException(
                    "compacting %s needs %s MiB of free disk space, but there are %s MiB"
                            .formatted(
                                    shard.getFileName(),
                                    (bytes + MIN_FREE_BYTES) >> 20,
                                    usable >> 20));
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
                requireRoom(0);
                if (position.table() < TABLES.size()) {
                    copyRows();
                    return false;
                }
                if (source.isBackingUp()) {
                    return false;
                }
                replace();
            } catch (IOException | UncheckedIOException e) {
                interrupted(String.valueOf(e.getMessage()));
                throw new IOException(e.getMessage(), e);
            }
        }
        // Closing the old file frees its blocks, which can take too long to hold up commits.
        copy.close();
        return true;
    }

    private void copyRows() throws IOException {
        Position[] reached = {position};
        LmdbView view = source.compacting();
        view.open();
        try {
            copy.write(into -> reached[0] = copyRows(view, into));
        } finally {
            view.close();
        }
        position = reached[0];
    }

    private Position copyRows(LmdbView view, LmdbTables.Changing into) {
        ShardTable table = TABLES.get(position.table());
        try (SortedTables.Cursor cursor = view.cursor(table)) {
            long bytes = 0;
            byte[] next = Arrays.copyOf(position.key(), position.key().length + 1);
            for (boolean found = cursor.seek(next); found; found = cursor.next()) {
                byte[] key = new byte[cursor.key().remaining()];
                cursor.key().get(cursor.key().position(), key);
                bytes += ROW_BYTES + key.length + cursor.value().remaining();
                into.append(table, cursor.key(), cursor.value());
                if (bytes >= STEP_BYTES) {
                    return new Position(position.table(), key);
                }
            }
        }
        return new Position(position.table() + 1, new byte[0]);
    }

    private void replace() throws IOException {
        move(FILES.getFirst());
        isReplaced = true;
        source.swap(copy);
        beforeCommit();
        move(FILES.getLast());
        deleteLeftovers(shard);
    }

    private void move(String file) throws IOException {
        Files.move(
                shard.resolve(DIRECTORY).resolve(file),
                shard.resolve(file),
                StandardCopyOption.ATOMIC_MOVE);
    }

    /** No commit may count as durable while a power loss could bring the old file back. */
    @Override
    public void beforeCommit() throws IOException {
        if (isReplaced && !isRenameSynced) {
            DurableFile.syncDirectory(shard);
            isRenameSynced = true;
            source.observe(null);
        }
    }

    @Override
    public void committed(Consumer<Transaction> changes) {
        if (isReplaced) {
            return;
        }
        try {
            copy.write(into -> changes.accept(new CopiedPart(into, position)));
        } catch (IOException e) {
            interrupted("the copy could not be written: " + e.getMessage());
        }
    }

    /** Passes on the changes of rows that are already copied. */
    private record CopiedPart(Transaction copy, Position position) implements Transaction {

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
    public void interrupted(String reason) {
        if (failure != null) {
            return;
        }
        failure = reason;
        if (!isReplaced) {
            source.observe(null);
        }
        copy.close();
        try {
            deleteLeftovers(shard);
        } catch (IOException _) {
            // The next start deletes them.
        }
    }
}
