package coterie.storage.core;

import coterie.ring.await.Await;
import coterie.storage.core.memtable.UpdateQueue;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.RowChecksums;
import coterie.storage.core.tables.RowRules;
import coterie.storage.core.tables.ShardState;
import coterie.storage.core.tables.SortedTables;
import coterie.storage.core.tables.Tables;
import coterie.storage.core.write.CommitLogReplay;
import coterie.storage.core.write.DiskSpaceGuard;
import coterie.storage.core.write.FlushTrigger;
import coterie.storage.core.write.Flusher;
import coterie.storage.log.CommitLog;
import coterie.storage.log.LogTail;
import coterie.storage.scan.ShardTable;
import coterie.storage.testkit.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/** Exposes package-private parts of the engine to tests in other packages. */
public final class EngineInternals {

    public static final String FLUSHER_CLASS_NAME = Flusher.class.getName();
    public static final long LOG_TO_MEMTABLE_RATIO = FlushTrigger.LOG_TO_MEMTABLE_RATIO;
    public static final long HEADROOM_BYTES = DiskSpaceGuard.HEADROOM_BYTES;
    public static final long MAX_REPLAY_BATCH_BYTES = CommitLogReplay.MAX_BATCH_BYTES;
    public static final int MAX_BATCH_UPDATES = UpdateQueue.MAX_BATCH_UPDATES;

    /** The key of the shard's state in its table. */
    public static final byte[] STATE_KEY = "state".getBytes(StandardCharsets.US_ASCII);

    private EngineInternals() {}

    /** Runs a task while the writer is blocked from dequeuing updates. */
    public static void runWithQueueLocked(Engine engine, Runnable task) {
        engine.queue().runWithLock(task);
    }

    /** Waits until all synced updates are in the tables. */
    public static void flushAndWait(Engine engine) {
        Await.until(
                "all entries are flushed",
                () -> {
                    if (!engine.buffers().hasUnflushedEntries()) {
                        return true;
                    }
                    engine.writer().requestFlush();
                    return false;
                });
    }

    /**
     * Unlike {@link #flushAndWait}, it leaves no request that would flush the next write at once.
     */
    public static void flushOnlyCurrentEntries(Engine engine) {
        if (engine.buffers().hasActiveEntries()) {
            engine.writer().requestFlush();
        }
        Await.until("all entries are flushed", () -> !engine.buffers().hasUnflushedEntries());
    }

    public static void requestFlush(Engine engine) {
        engine.writer().requestFlush();
    }

    public static boolean isFlushBlockedByFullDisk(Engine engine) {
        return engine.flusher().isDiskFull();
    }

    public static long unflushedBytes(Engine engine) {
        return engine.buffers().unflushedDiskBytes();
    }

    /**
     * Call it only before the first update, because the writer thread owns the counter afterwards.
     */
    public static long lastDotCounter(Engine engine) {
        return engine.dotSequence().lastCounter();
    }

    /** Returns the log entries that are not in the tables yet. */
    public static LogTail unflushedEntries(SortedTables tables, CommitLog log) throws IOException {
        ShardState state = new Tables(tables, System.getLogger("test")).readState();
        return log.tail(Objects.requireNonNull(state).runId(), state.commitNumber());
    }

    /** Makes the checksums match whatever rows a stopped shard has. */
    public static void forgeChecksums(SimulatedDisk disk) throws IOException {
        disk.table(ShardTable.CHECKSUMS).clear();
        RowChecksums checksums = new RowChecksums(disk.open(StorageSettings.defaults(1)).tables());
        checksums.enable(1);
        for (ShardTable table : ShardTable.CHECKSUMMED) {
            checksums.addToPendingRows(table, null);
        }
    }

    public static boolean failsOwnChecksum(ShardTable table, ByteBuffer value) {
        return RowRules.failsOwnChecksum(table, value);
    }
}
