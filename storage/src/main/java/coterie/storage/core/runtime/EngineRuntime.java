package coterie.storage.core.runtime;

import coterie.storage.DiskProbe;
import coterie.storage.Mailbox;
import coterie.storage.StorageStatistics.SlowReads;
import java.io.IOException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The runtime of a storage engine: its threads and clocks, real or simulated.
 *
 * <p>The runtime drives the {@code Writer} in a loop: {@code Writer.applyQueued}, {@code
 * Writer.sync} if there is something to sync, and {@code Writer.runMaintenance}. It calls {@code
 * Writer.finish} once {@code Writer.isFinished} returns true.
 */
public interface EngineRuntime extends Mailbox {

    /** Returns the time of a monotonic clock. */
    long nanos();

    /** Returns this node's wall-clock time, which determines the age of hints and tombstones. */
    long wallMillis();

    /**
     * Returns the generator for incarnation ids, which must be unpredictable and must not repeat
     * across restarts.
     */
    RandomGenerator random();

    System.Logger logger();

    /** Signals that the writer has work. Thread-safe. */
    void wakeWriter();

    /** Signals that the shard is corrupt, so that the writer must wake and stop. Thread-safe. */
    default void onCorruption() {
        wakeWriter();
    }

    /**
     * Like {@link #wakeWriter}, but may wait until the mailbox has run its current tasks, so that
     * their updates share one sync.
     */
    default void wakeWriterSoon() {
        wakeWriter();
    }

    /**
     * Starts a commit in the background, and wakes the writer when it ends. Only one may run at a
     * time.
     */
    Commit startCommit(DiskTask work);

    /** Syncs a small write in the background, and passes the result to the mailbox. */
    void probeDisk(Consumer<DiskProbe> listener);

    /** A task that may fail with a disk error. */
    @FunctionalInterface
    interface DiskTask {
        void run() throws IOException;
    }

    /** A commit in progress. */
    interface Commit {

        boolean isDone();

        /**
         * Waits until the commit ends.
         *
         * @throws IOException if it failed
         */
        void await() throws IOException;
    }

    /**
     * Runs a scan off the mailbox's thread. Returns false if too many are queued. An urgent task
     * waits for at most one non-urgent task.
     */
    boolean submitBackgroundRead(boolean isUrgent, Runnable task);

    /**
     * Runs a point read on the mailbox, either immediately or once its pages are in memory.
     *
     * @param read returns null if it cannot be served, and may throw a {@code WouldBlockException}
     * @param listener not called if the read cannot be served
     */
    <T> void read(Supplier<@Nullable T> read, Consumer<T> listener);

    default SlowReads slowReads() {
        return SlowReads.NONE;
    }

    /**
     * Waits for the writer to finish, and then stops all background work.
     *
     * @param releaseResources runs next, to close the engine's files
     * @param onClosed is posted to the mailbox last
     */
    void close(Runnable releaseResources, Runnable onClosed);
}
