package coterie.storage.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.EngineHarness;
import coterie.storage.StorageEngine;
import coterie.storage.binary.Output;
import coterie.storage.codec.KeyCodec;
import coterie.storage.core.runtime.Durability;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.write.DiskSpaceGuard;
import coterie.storage.scan.ShardTable;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.testkit.SimulatedShard;
import coterie.storage.testkit.SimulatedShard.ShardEnvironment;
import coterie.storage.testkit.VirtualTime;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a shard in virtual time. Tasks run only when the test steps the simulation, and a sync takes
 * 1 ms.
 */
public final class SimulatedHarness implements EngineHarness {

    static final long SYNC_NANOS = 1_000_000;

    private static final int MAX_STEPS = 1_000_000;
    private static final long RESERVE_BYTES = 1 << 20;

    private final Bounds bounds;
    private final Durability durability;
    private final SimulatedDisk disk = new SimulatedDisk();
    private final SplittableRandom random;
    private final long memtableBytes;
    private final Deque<Runnable> posted = new ArrayDeque<>();
    private final VirtualTime time = new VirtualTime();
    private SimulatedShard shard;
    private long capacityBytes;
    private boolean onMailbox;
    private long wallMillis;
    private long nanosPerClockRead;
    private long extraNanos;

    public SimulatedHarness(Bounds bounds) {
        this(bounds, Durability.SYNC);
    }

    public SimulatedHarness(Bounds bounds, Durability durability) {
        this(bounds, durability, 16 << 20, 42);
    }

    /**
     * Creates an empty shard.
     *
     * @param memtableBytes the size limit of the memtable
     */
    public SimulatedHarness(Bounds bounds, Durability durability, long memtableBytes, long seed) {
        this.random = new SplittableRandom(seed);
        this.memtableBytes = memtableBytes;
        this.bounds = bounds;
        this.durability = durability;
        this.capacityBytes = bounds.capacityBytes();
        shard = open();
    }

    private SimulatedShard open() {
        // The shard creates its reserve only if that leaves twice the headroom.
        disk.setCapacity(capacityBytes + RESERVE_BYTES + 2 * DiskSpaceGuard.HEADROOM_BYTES);
        StorageSettings settings =
                StorageSettings.defaults(1)
                        .withReserveBytes(RESERVE_BYTES)
                        .withQueue(bounds.queuedUpdates(), 64L << 20)
                        .withDurability(durability, Duration.ofSeconds(1))
                        .withMaxHintBytes(bounds.hintBytes())
                        .withMemtableBytes(memtableBytes);
        return new SimulatedShard(
                disk,
                PARTITIONER,
                settings,
                new ShardEnvironment(
                        posted::add,
                        time::schedule,
                        () -> time.nanos() + (extraNanos += nanosPerClockRead),
                        () -> wallMillis,
                        () -> SYNC_NANOS,
                        random));
    }

    public SimulatedDisk disk() {
        return disk;
    }

    /** Makes work within a task take time, as on a disk with slow reads. */
    public void setNanosPerClockRead(long nanos) {
        nanosPerClockRead = nanos;
    }

    public void requestFlush() {
        shard.requestFlush();
    }

    public long nanos() {
        return time.nanos();
    }

    /** Runs the next task, advancing the clock if necessary. Returns false if no task is left. */
    public boolean step() {
        onMailbox = true;
        try {
            if (posted.isEmpty()) {
                return time.step();
            }
            posted.remove().run();
            return true;
        } finally {
            onMailbox = false;
        }
    }

    @Override
    public StorageEngine engine() {
        return shard.engine();
    }

    @Override
    public void runUntil(BooleanSupplier condition) {
        for (int steps = 0; !condition.getAsBoolean(); steps++) {
            if (!step() || steps > MAX_STEPS) {
                fail("the condition was never met");
            }
        }
    }

    @Override
    public boolean isOnMailbox() {
        return onMailbox;
    }

    @Override
    public void withWriterBlocked(Runnable task) {
        task.run();
    }

    @Override
    public void restart() {
        shutDown();
        start();
    }

    /** Closes the engine cleanly. */
    public void shutDown() {
        boolean[] closed = new boolean[1];
        shard.engine().close(() -> closed[0] = true);
        runUntil(() -> closed[0]);
    }

    /** Reopens the engine after {@link #shutDown}. */
    public void start() {
        shard = open();
    }

    @Override
    public void crash() {
        shard.crash();
        shard = open();
    }

    private void corruptRow(ShardTable table, Output key) {
        restart(); // flushes the row from the log to its table
        assertThat(disk.corrupt(table, key.toBytes())).isTrue();
    }

    @Override
    public void corruptRecord(Key key) {
        Output out = new Output();
        KeyCodec.encodeRecordKey(out, PARTITIONER.of(key), key);
        corruptRow(ShardTable.RECORDS, out);
    }

    @Override
    public void corruptHint(NodeId target, Key key) {
        Output out = new Output();
        KeyCodec.encodeHintKey(out, target, key);
        corruptRow(ShardTable.HINTS, out);
    }

    @Override
    public void corruptHintOrderRow(NodeId target, long order) {
        Output out = new Output();
        KeyCodec.encodeHintOrderKey(out, target, order);
        corruptRow(ShardTable.HINT_ORDER, out);
    }

    @Override
    public void corruptRegisterRow(PartitionId partition, @Nullable Key key) {
        Output out = new Output();
        if (key == null) {
            out.u16(partition.value());
        } else {
            KeyCodec.encodeRecordKey(out, partition, key);
        }
        corruptRow(ShardTable.REGISTERS, out);
    }

    @Override
    public void setWallMillis(long millis) {
        wallMillis = millis;
    }

    @Override
    public void expandDisk() {
        capacityBytes = 1L << 30;
        restart();
    }

    @Override
    public void close() {
        shard.crash();
    }
}
