package coterie.storage.core.tables;

import coterie.storage.binary.MalformedException;
import coterie.storage.core.tables.SortedTables.Reader;
import coterie.storage.core.tables.SortedTables.Transaction;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.RowKeys;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The engine's access to its {@link SortedTables}: a view for each reader, the stored shard state,
 * and a record of the corruption found.
 */
public final class Tables {

    public static final int PAGE_BYTES = 4 << 10;

    public static final byte[] STATE_KEY = "state".getBytes(StandardCharsets.US_ASCII);

    public static final byte[] PARTIAL_FLUSH_KEY = "unfinished".getBytes(StandardCharsets.US_ASCII);

    private final SortedTables store;
    private final RowChecksums checksums;
    private final System.Logger log;
    private final ReadView pointReadView;
    private final ReadView scanView;
    private final ReadView writerView;
    private final DecodedMapCache decodedMaps = new DecodedMapCache();
    private final AtomicLong corruptionCount = new AtomicLong();
    private final CorruptionReports corruptionReports = new CorruptionReports();
    private final AtomicReference<@Nullable CorruptShardException> fatalCorruption =
            new AtomicReference<>();
    private volatile Runnable onFatalCorruption = () -> {};

    public Tables(SortedTables store, System.Logger log) {
        this.store = store;
        this.checksums = new RowChecksums(store);
        this.log = log;
        pointReadView = new ReadView(this, store.pointReadView());
        scanView = new ReadView(this, store.view(Reader.BACKGROUND));
        writerView = new ReadView(this, store.view(Reader.WRITER));
    }

    public RowChecksums checksums() {
        return checksums;
    }

    public DecodedMapCache decodedMaps() {
        return decodedMaps;
    }

    /** See {@link SortedTables#checkPages}. */
    public byte @Nullable [] checkPages(ShardTable table, byte[] from, int maxRows, long maxBytes) {
        return store.checkPages(table, from, maxRows, maxBytes);
    }

    public ReadView pointReadView() {
        return pointReadView;
    }

    public ReadView scanView() {
        return scanView;
    }

    public ReadView writerView() {
        return writerView;
    }

    /** Returns the stored state, or null if it is missing. */
    public @Nullable ShardState readState() {
        try (ReadView view = writerView.open()) {
            ByteBuffer bytes = view.get(ShardTable.SHARD, STATE_KEY);
            return bytes == null ? null : ShardState.decode(bytes);
        } catch (MalformedException e) {
            throw new CorruptShardException("the shard's state is unreadable", e);
        }
    }

    /** Returns the rows of the saved Merkle trees. */
    public SortedMap<byte[], ByteBuffer> readTrees() {
        SortedMap<byte[], ByteBuffer> rows = new TreeMap<>(Arrays::compareUnsigned);
        try (ReadView view = writerView.open()) {
            view.walk(
                    ShardTable.TREES,
                    new byte[] {0},
                    (key, value) -> {
                        rows.put(RowKeys.copyOf(key), ByteBuffer.wrap(RowKeys.copyOf(value)));
                        return true;
                    });
        }
        return rows;
    }

    /**
     * Replaces the saved Merkle trees, and stores the state. Used at start-up and at a clean
     * shutdown.
     */
    public void replaceTrees(ShardState state, Consumer<Transaction> trees) throws IOException {
        write(
                state,
                transaction -> {
                    transaction.clear(ShardTable.TREES);
                    transaction.remove(ShardTable.SHARD, PARTIAL_FLUSH_KEY);
                    trees.accept(transaction);
                });
    }

    public void commitTrees(TreeCheckpoint checkpoint) throws IOException {
        checksums.commit(checkpoint::save);
    }

    /** Stores rows together with the state, as a whole flush. */
    public void commit(Consumer<Transaction> rows, ShardState state) throws IOException {
        checksums.commit(rows.andThen(transaction -> finishFlush(transaction, state)));
    }

    /** Ends the last chunk of a flush. */
    public static void finishFlush(Transaction transaction, ShardState state) {
        transaction.remove(ShardTable.SHARD, PARTIAL_FLUSH_KEY);
        transaction.putOrRemove(ShardTable.SHARD, STATE_KEY, state.encode());
    }

    /** Stores a marker that recovery must find all log entries up to {@code lastCommit}. */
    public static void beginFlush(Transaction transaction, long lastCommit) {
        transaction.putOrRemove(
                ShardTable.SHARD,
                PARTIAL_FLUSH_KEY,
                ByteBuffer.allocate(Long.BYTES).putLong(lastCommit).array());
    }

    /** Stores one chunk of a flush, together with the marker of {@link #beginFlush}. */
    public void commitChunk(Consumer<Transaction> rows, long lastCommit) throws IOException {
        checksums.commit(rows.andThen(transaction -> beginFlush(transaction, lastCommit)));
    }

    /** See {@link SortedTables#isPinned}. */
    public boolean isPinned() {
        return store.isPinned();
    }

    /** See {@link SortedTables#backupHold}. */
    public @Nullable BackupHold backupHold() {
        return store.backupHold();
    }

    /** Returns the last commit number of an unfinished flush, or 0 if there is none. */
    public long readPartialFlushCommit() {
        try (ReadView view = writerView.open()) {
            ByteBuffer bytes = view.get(ShardTable.SHARD, PARTIAL_FLUSH_KEY);
            return bytes == null || bytes.remaining() < Long.BYTES
                    ? 0
                    : bytes.getLong(bytes.position());
        }
    }

    /** Stores changes and the state, and leaves the marker of an unfinished flush unchanged. */
    public void write(ShardState state, Consumer<Transaction> changes) throws IOException {
        checksums.commit(transaction -> {
            changes.accept(transaction);
            transaction.putOrRemove(ShardTable.SHARD, STATE_KEY, state.encode());
        });
    }

    /** See {@link SortedTables#usage}. */
    public TableUsage usage() {
        return store.usage();
    }

    /** Returns the queue of corrupt records that must be removed from the Merkle trees. */
    public CorruptionReports corruptionReports() {
        return corruptionReports;
    }

    /** Counts the reads that found corruption. A row counts each time it is read. */
    public AtomicLong corruptionCount() {
        return corruptionCount;
    }

    /**
     * Counts a corrupt row. It logs ever more rarely, because each read of the row reports it
     * again.
     */
    public void reportCorruption(ShardTable table, MalformedException cause) {
        long count = corruptionCount.incrementAndGet();
        if (Long.bitCount(count) == 1) {
            log.log(
                    System.Logger.Level.ERROR,
                    "a row of the table %s is corrupt: %s (corrupt reads so far: %s)"
                            .formatted(table.tableName(), cause.getMessage(), count));
        }
    }

    /** Makes the shard stop. Thread-safe. */
    public void reportFatalCorruption(CorruptShardException corruption) {
        if (fatalCorruption.compareAndSet(null, corruption)) {
            corruptionCount.incrementAndGet();
            onFatalCorruption.run();
        }
    }

    public void setFatalCorruptionListener(Runnable listener) {
        onFatalCorruption = listener;
    }

    public @Nullable CorruptShardException fatalCorruption() {
        return fatalCorruption.get();
    }

    public void requireNoFatalCorruption() {
        CorruptShardException corruption = fatalCorruption.get();
        if (corruption != null) {
            throw new CorruptShardException(String.valueOf(corruption.getMessage()), corruption);
        }
    }
}
