package coterie.storage.core;

import coterie.ring.Key;
import coterie.storage.Mailbox;
import coterie.storage.table.ShardTable;
import java.io.IOException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The runtime of a storage engine: its threads and clocks, real or simulated.
 *
 * <p>The host drives the {@link Writer} in a loop: {@link Writer#applyQueued}, {@link Writer#sync}
 * if there is something to sync, and {@link Writer#runMaintenance}. It calls {@link Writer#finish}
 * once the writer has finished.
 */
public interface EngineRuntime extends Mailbox {

    /** A clock that never goes back. */
    long nanos();

    /** This node's wall clock, by which hints and tombstones age. */
    long wallMillis();

    /** For incarnations: nobody may be able to predict it, nor repeat it. */
    RandomGenerator random();

    /** Takes what the shard has to say to its operator. */
    System.Logger logger();

    /** There is work for the writer. From any thread. */
    void wakeWriter();

    /**
     * The same, at the latest once the mailbox has done what it holds now: what that queues shares
     * the sync.
     */
    default void wakeWriterSoon() {
        wakeWriter();
    }

    /** The writer is about to read this record, which may have to come from the disk. */
    default void prefetch(Key key) {}

    /** Begins a commit beside the writer, which is woken at its end. One at a time. */
    Commit startCommit(DiskTask work);

    /** A task that may fail with a disk error. */
    @FunctionalInterface
    interface DiskTask {
        void run() throws IOException;
    }

    /** A commit in progress. */
    interface Commit {

        boolean isDone();

        /**
         * Waits for its end.
         *
         * @throws IOException if it failed
         */
        void await() throws IOException;
    }

    /**
     * Runs a task that reads much, beside the mailbox; false if too many wait already. An urgent
     * task waits for at most one task that is not.
     */
    boolean submitBackgroundRead(boolean isUrgent, Runnable task);

    /**
     * Makes a read on the mailbox, at once or when its pages are in memory.
     *
     * @param listener not called if it cannot be answered
     */
    <T> void read(PointRead<T> lookup, Consumer<T> listener);

    /**
     * A point read of one key.
     *
     * @param table the table to read, by record key
     * @param read performs the read, and returns null if it cannot be served
     * @param sizeBytes returns the size of the values in a result
     */
    record PointRead<T>(
            ShardTable table, Key key, Supplier<@Nullable T> read, ToLongFunction<T> sizeBytes) {}

    /**
     * Ends all that runs, once the writer has finished.
     *
     * @param releaseResources then lets go what the engine stands on
     * @param onClosed to be posted at last
     */
    void close(Runnable releaseResources, Runnable onClosed);
}
