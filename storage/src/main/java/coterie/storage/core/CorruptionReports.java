package coterie.storage.core;

import coterie.storage.binary.MalformedException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A thread-safe queue of the records that failed their checksum, for the writer to remove from the
 * Merkle trees.
 */
final class CorruptionReports {

    /** The most that wait; for one beyond, no tree of the shard is trusted any more. */
    static final int CAPACITY = 1_024;

    private final LinkedBlockingQueue<byte[]> keys = new LinkedBlockingQueue<>(CAPACITY);
    private final AtomicBoolean overflowed = new AtomicBoolean();

    /** A record under this key failed its checksum. */
    void report(byte[] recordKey) {
        if (!keys.offer(recordKey)) {
            overflowed.set(true);
        }
    }

    /** Hands over what was reported. On the writer's thread. */
    void drainTo(TreeUpdater treeUpdater) {
        for (byte[] recordKey = keys.poll(); recordKey != null; recordKey = keys.poll()) {
            try {
                treeUpdater.onCorruptRecord(ReadView.keyOf(recordKey));
            } catch (MalformedException e) {
                throw new IllegalStateException("a record was read under no key", e);
            }
        }
        if (overflowed.getAndSet(false)) {
            treeUpdater.markAllUntrusted();
        }
    }
}
