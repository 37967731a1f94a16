package coterie.storage;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A storage engine under test, with its mailbox (callback executor) and its disk. Use it only on
 * the test's thread.
 */
public interface EngineHarness extends AutoCloseable {

    /** Only two partitions, so that a few keys are enough to cover both. */
    Partitioner PARTITIONER = new Partitioner(2);

    /**
     * The engine's resource limits.
     *
     * @param queuedUpdates the capacity of the writer's queue
     * @param capacityBytes the minimum disk capacity; the actual capacity may be a few times larger
     * @param hintBytes the maximum size of the hints for one target node
     */
    record Bounds(int queuedUpdates, long capacityBytes, long hintBytes) {

        /** For tests that must not reach any limit. */
        public static final Bounds GENEROUS = new Bounds(4_096, 64L << 20, 16L << 20);
    }

    /** Returns the current engine, which a restart or crash replaces. */
    StorageEngine engine();

    /** Runs mailbox tasks until the condition holds, and fails on a timeout. */
    void runUntil(BooleanSupplier condition);

    /** Whether the caller runs inside a task of the mailbox. */
    boolean isOnMailbox();

    /**
     * Runs the task with the writer blocked, so that the task's updates accumulate in the queue.
     */
    void withWriterBlocked(Runnable task);

    /** Closes the engine cleanly and opens it again. */
    void restart();

    /** Stops the engine as {@code kill -9} would, and reopens it. Completed updates survive. */
    void crash();

    /** Corrupts the key's stored record, so that its checksum fails. */
    void corruptRecord(Key key);

    /** Corrupts the hint for the target and key, so that its checksum fails. */
    void corruptHint(NodeId target, Key key);

    /** Corrupts a hint's row in the index that orders hints by age. */
    void corruptHintOrderRow(NodeId target, long order);

    /**
     * Corrupts a register row, so that its checksum fails.
     *
     * @param key the row's key, or null for the partition-wide row
     */
    void corruptRegisterRow(PartitionId partition, @Nullable Key key);

    /** Sets the node's wall clock, which starts at 0. */
    void setWallMillis(long millis);

    /** Makes the disk larger than any test needs. May restart the engine. */
    void expandDisk();

    @Override
    void close();
}
