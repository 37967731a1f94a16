package coterie.storage.core;

import coterie.storage.log.CommitLog;
import coterie.storage.log.Tail;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/** Looks into an engine, for tests of what it runs on. */
public final class Inside {

    public static final String DRAIN = Flusher.class.getName();
    public static final long LOG_FACTOR = FlushTrigger.LOG_FACTOR;
    public static final long HEADROOM_BYTES = DiskSpaceGuard.HEADROOM_BYTES;
    public static final long RECOVERED_AT_ONCE_BYTES = CommitLogReplay.MAX_BATCH_BYTES;
    public static final int MAX_BATCH_UPDATES = UpdateQueue.MAX_BATCH_UPDATES;

    /** The key of the shard's state in its table. */
    public static final byte[] STATE_KEY = "state".getBytes(StandardCharsets.US_ASCII);

    private Inside() {}

    /** Runs a task while nothing can be taken out of the queue. */
    public static void holdingQueue(Engine engine, Runnable task) {
        engine.queue().holding(task);
    }

    /** Waits until the tables hold all that is acknowledged. */
    public static void drain(Engine engine) {
        while (engine.layers().isOverTables()) {
            engine.writer().wantDrain();
            Thread.onSpinWait();
        }
    }

    /** Lets the tables soon take over what is in the log. */
    public static void wantDrain(Engine engine) {
        engine.writer().wantDrain();
    }

    /** Whether the last commit to the tables found no room. */
    public static boolean isStuck(Engine engine) {
        return engine.drain().isStuck();
    }

    /** About how much the tables do not hold. */
    public static long waitingBytes(Engine engine) {
        return engine.layers().bytes();
    }

    /** The last dot's counter. Only before the first update. */
    public static long lastIssued(Engine engine) {
        return engine.dots().last();
    }

    /** The entries of a log that tables do not hold. */
    public static Tail tail(SortedTables tables, CommitLog log) throws IOException {
        ShardState state = new Tables(tables, System.getLogger("test")).readState();
        return log.tail(Objects.requireNonNull(state).run(), state.commits());
    }
}
