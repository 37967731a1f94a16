package coterie.storage.core;

import coterie.storage.binary.MalformedException;
import coterie.storage.core.SortedTables.Reader;
import coterie.storage.core.SortedTables.Transaction;
import coterie.storage.table.ShardTable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The engine's access to its {@link SortedTables}: a view for each reader, the stored shard state,
 * and a record of the corruption found.
 */
public final class Tables {

    private static final byte[] STATE_KEY = "state".getBytes(StandardCharsets.US_ASCII);

    public static final byte[] UNFINISHED_KEY = "unfinished".getBytes(StandardCharsets.US_ASCII);

    private final SortedTables sorted;
    private final System.Logger log;
    private final ReadView inline;
    private final ReadView background;
    private final ReadView writing;
    private final LongAdder damaged = new LongAdder();
    private final CorruptionReports reports = new CorruptionReports();

    Tables(SortedTables sorted, System.Logger log) {
        this.sorted = sorted;
        this.log = log;
        inline = new ReadView(this, sorted.view(Reader.MAILBOX));
        background = new ReadView(this, sorted.view(Reader.BACKGROUND));
        writing = new ReadView(this, sorted.view(Reader.WRITER));
    }

    /** For reads of single keys. */
    ReadView inline() {
        return inline;
    }

    /** For scans and listings. */
    ReadView background() {
        return background;
    }

    /** For the writer. */
    ReadView writing() {
        return writing;
    }

    /** The stored state, or null if there is none or it is damaged. */
    @Nullable ShardState readState() {
        try (ReadView view = writing.renew()) {
            ByteBuffer bytes = view.get(ShardTable.SHARD, STATE_KEY);
            return bytes == null ? null : ShardState.decode(bytes);
        } catch (MalformedException _) {
            damaged.increment();
            return null;
        }
    }

    /** The rows of the trees, as they were last saved. */
    SortedMap<byte[], ByteBuffer> readTrees() {
        SortedMap<byte[], ByteBuffer> rows = new TreeMap<>(Arrays::compareUnsigned);
        try (ReadView view = writing.renew()) {
            view.walk(
                    ShardTable.TREES,
                    new byte[] {0},
                    (key, value) -> {
                        byte[] partition = new byte[key.remaining()];
                        key.get(partition);
                        ByteBuffer copy = ByteBuffer.allocate(value.remaining());
                        rows.put(partition, copy.put(value).flip());
                        return true;
                    });
        }
        return rows;
    }

    /** The first commit after a start, or the last one of a clean shutdown. */
    void replaceTrees(ShardState state, Consumer<Transaction> trees) throws IOException {
        write(
                state,
                transaction -> {
                    transaction.clear(ShardTable.TREES);
                    transaction.remove(ShardTable.SHARD, UNFINISHED_KEY);
                    trees.accept(transaction);
                });
    }

    void commitTrees(TreeCheckpoint checkpoint) throws IOException {
        sorted.commit(checkpoint::save);
    }

    /** Stores the last rows of a batch, and the state. */
    void commit(Consumer<Transaction> rows, ShardState state) throws IOException {
        write(
                state,
                transaction -> {
                    rows.accept(transaction);
                    transaction.remove(ShardTable.SHARD, UNFINISHED_KEY);
                });
    }

    /**
     * Stores some rows of the groups up to this one, and notes that a start must find all of those
     * in the log.
     */
    void commitPiece(Consumer<Transaction> rows, long group) throws IOException {
        sorted.commit(transaction -> {
            rows.accept(transaction);
            put(
                    transaction,
                    ShardTable.SHARD,
                    UNFINISHED_KEY,
                    ByteBuffer.allocate(Long.BYTES).putLong(group).array());
        });
    }

    /** The last group of which they may hold a part without the rest, or 0. */
    long readUnfinished() {
        try (ReadView view = writing.renew()) {
            ByteBuffer bytes = view.get(ShardTable.SHARD, UNFINISHED_KEY);
            return bytes == null || bytes.remaining() < Long.BYTES
                    ? 0
                    : bytes.getLong(bytes.position());
        }
    }

    /** Stores a state alone. What a start must find in the log stays as it is noted. */
    void commitState(ShardState state) throws IOException {
        write(state, _ -> {});
    }

    private void write(ShardState state, Consumer<Transaction> changes) throws IOException {
        sorted.commit(transaction -> {
            changes.accept(transaction);
            put(transaction, ShardTable.SHARD, STATE_KEY, state.encode());
        });
    }

    static void put(
            Transaction transaction, ShardTable table, byte[] key, byte @Nullable [] value) {
        if (value == null) {
            transaction.remove(table, key);
        } else {
            transaction.put(table, key, value, 0, value.length);
        }
    }

    /** How they are filled, see {@link SortedTables#fill}. */
    TableUsage fill(Reader reader) {
        return sorted.fill(reader);
    }

    /** See {@link SortedTables#endBytes}. */
    long endBytes() {
        return sorted.endBytes();
    }

    /** See {@link SortedTables#mapBytes}. */
    long mapBytes() {
        return sorted.mapBytes();
    }

    /** The keys of records with a wrong checksum, for the trees to know. */
    CorruptionReports reports() {
        return reports;
    }

    /** Records found with a wrong checksum, each as often as it was met. */
    LongAdder damaged() {
        return damaged;
    }

    /**
     * A row of another table cannot be read. Of a damaged cell whoever reads it is told, as often
     * as it is read.
     */
    void damaged(ShardTable table, MalformedException cause) {
        damaged.increment();
        if (table == ShardTable.CELLS || table == ShardTable.RECORDS) {
            return;
        }
        log.log(
                System.Logger.Level.ERROR,
                "a row of the table " + table.tableName() + " cannot be read",
                cause);
    }
}
