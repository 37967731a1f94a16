package coterie.storage.core;

import coterie.storage.log.CommitLog;
import coterie.storage.log.LogTail;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/** Looks into an engine, for tests of what it runs on. */
public final class EngineInternals {

    public static final String FLUSHER_CLASS_NAME = Flusher.class.getName();
    public static final long LOG_TO_MEMTABLE_RATIO = FlushTrigger.LOG_TO_MEMTABLE_RATIO;
    public static final long HEADROOM_BYTES = DiskSpaceGuard.HEADROOM_BYTES;
    public static final long MAX_REPLAY_BATCH_BYTES = CommitLogReplay.MAX_BATCH_BYTES;
    public static final int MAX_BATCH_UPDATES = UpdateQueue.MAX_BATCH_UPDATES;

    /** The key of the shard's state in its table. */
    public static final byte[] STATE_KEY = "state".getBytes(StandardCharsets.US_ASCII);

    private EngineInternals() {}

    /** Runs a task while nothing can be taken out of the queue. */
    public static void runWithQueueLocked(Engine engine, Runnable task) {
        engine.queue().runWithLock(task);
    }

    /** Waits until the tables hold all that is acknowledged. */
    public static void flushAndWait(Engine engine) {
        while (engine.buffers().hasUnflushedEntries()) {
            engine.writer().requestFlush();
            Thread.onSpinWait();
        }
    }

    /** Lets the tables soon take over what is in the log. */
    public static void requestFlush(Engine engine) {
        engine.writer().requestFlush();
    }

    /** Whether the last commit to the tables found no room. */
    public static boolean isFlushBlockedByFullDisk(Engine engine) {
        return engine.flusher().isDiskFull();
    }

    /** About how much the tables do not hold. */
    public static long unflushedBytes(Engine engine) {
        return engine.buffers().unflushedDiskBytes();
    }

    /** The last dot's counter. Only before the first update. */
    public static long lastDotCounter(Engine engine) {
        return engine.dotSequence().lastCounter();
    }

    /** The entries of a log that tables do not hold. */
    public static LogTail unflushedEntries(SortedTables tables, CommitLog log) throws IOException {
        ShardState state = new Tables(tables, System.getLogger("test")).readState();
        return log.tail(Objects.requireNonNull(state).runId(), state.commitNumber());
    }
}
