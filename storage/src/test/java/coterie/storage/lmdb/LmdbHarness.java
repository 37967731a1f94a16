package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.await.Await;
import coterie.storage.EngineHarness;
import coterie.storage.StorageEngine;
import coterie.storage.binary.Output;
import coterie.storage.codec.KeyCodec;
import coterie.storage.core.EngineInternals;
import coterie.storage.core.runtime.Durability;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.RowKeys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** An LMDB engine whose mailbox is the test's own thread. */
final class LmdbHarness implements EngineHarness {

    private static final long RESERVE_BYTES = 1 << 20;

    private final StorageSettings settings;
    private final Random random = new Random(42);
    private final LinkedBlockingQueue<Runnable> postedTasks = new LinkedBlockingQueue<>();
    private final Path directory;
    private long capacityBytes;
    private LmdbShard shard;
    private volatile long wallMillis;
    private boolean onMailbox;
    private boolean closed;

    LmdbHarness(Path parent, Bounds bounds) {
        this(parent, bounds, Durability.SYNC, Duration.ofSeconds(1));
    }

    LmdbHarness(Path parent, Bounds bounds, Durability durability, Duration interval) {
        this.directory = parent.resolve("shard-0");
        this.capacityBytes = bounds.capacityBytes();
        this.settings =
                StorageSettings.defaults(1)
                        .withReserveBytes(RESERVE_BYTES)
                        .withQueue(bounds.queuedUpdates(), 64L << 20)
                        .withDurability(durability, interval)
                        .withMaxHintBytes(bounds.hintBytes());
        shard = open();
    }

    private LmdbShard open() {
        long diskBytes = capacityBytes + RESERVE_BYTES + EngineInternals.HEADROOM_BYTES;
        try {
            LmdbShard opened =
                    LmdbShard.open(
                            Files.createDirectories(directory),
                            new SmallDisk(directory, diskBytes, RESERVE_BYTES),
                            PARTITIONER,
                            this::post,
                            settings.withInitialMapBytes(1 << 20),
                            new Semaphore(1),
                            () -> wallMillis,
                            random);
            opened.engine().enableChecksums();
            return opened;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void post(Runnable task) {
        postedTasks.add(task);
    }

    @Override
    public StorageEngine engine() {
        return shard.engine();
    }

    @Override
    public void runUntil(BooleanSupplier done) {
        long deadlineNanos = System.nanoTime() + Await.LIMIT.toNanos();
        while (!done.getAsBoolean()) {
            try {
                Runnable task =
                        postedTasks.poll(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
                assertThat(task).as("a mailbox task before the timeout").isNotNull();
                onMailbox = true;
                task.run();
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            } finally {
                onMailbox = false;
            }
        }
    }

    @Override
    public boolean isOnMailbox() {
        return onMailbox;
    }

    @Override
    public void withWriterBlocked(Runnable task) {
        EngineInternals.runWithQueueLocked(shard.engine(), task);
    }

    @Override
    public void restart() {
        closeEngine();
        shard = open();
    }

    private void closeEngine() {
        boolean[] done = new boolean[1];
        shard.engine().close(() -> done[0] = true);
        runUntil(() -> done[0]);
    }

    @Override
    public void crash() {
        if (settings.durability() == Durability.ASYNC) {
            restart(); // async mode may lose unsynced writes, which the contract does not allow
        }
        shard.simulateCrash();
        postedTasks.clear();
        shard = open();
    }

    /** Restarts the shard, which moves all logged writes into LMDB. */
    private void flushToLmdb() {
        restart();
    }

    @Override
    public void corruptRecord(Key key) {
        flushToLmdb();
        Output out = new Output();
        KeyCodec.encodeRecordKey(out, PARTITIONER.of(key), key);
        corruptRow(shard.tables(), ShardTable.RECORDS, out.toBytes());
    }

    @Override
    public void corruptHint(NodeId target, Key key) {
        flushToLmdb();
        Output out = new Output();
        KeyCodec.encodeHintKey(out, target, key);
        corruptRow(shard.tables(), ShardTable.HINTS, out.toBytes());
    }

    @Override
    public void corruptHintOrderRow(NodeId target, long order) {
        flushToLmdb();
        Output out = new Output();
        KeyCodec.encodeHintOrderKey(out, target, order);
        corruptRow(shard.tables(), ShardTable.HINT_ORDER, out.toBytes());
    }

    @Override
    public void corruptRegisterRow(PartitionId partition, @Nullable Key key) {
        flushToLmdb();
        Output out = new Output();
        if (key == null) {
            out.u16(partition.value());
        } else {
            KeyCodec.encodeRecordKey(out, partition, key);
        }
        corruptRow(shard.tables(), ShardTable.REGISTERS, out.toBytes());
    }

    /** Flips a bit in the last byte of a row, and leaves its checksum as it was. */
    static void corruptRow(LmdbTables tables, ShardTable table, byte[] key) {
        LmdbView view = tables.compactionView();
        view.open();
        byte[] row = RowKeys.copyOf(view.get(table, key));
        view.close();
        row[row.length - 1] ^= 1;
        try {
            tables.write(transaction -> transaction.putOrRemove(table, key, row));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void setWallMillis(long millis) {
        wallMillis = millis;
    }

    @Override
    public void expandDisk() {
        closeEngine();
        capacityBytes = 1L << 30;
        shard = open();
    }

    @Override
    public void close() {
        if (!closed) {
            closed = true;
            closeEngine();
        }
    }
}
