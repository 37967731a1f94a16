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
    static final int MAX_WAITING = 1_024;

    private final LinkedBlockingQueue<byte[]> keys = new LinkedBlockingQueue<>(MAX_WAITING);
    private final AtomicBoolean overflowed = new AtomicBoolean();

    /** A record under this key failed its checksum. */
    void met(byte[] recordKey) {
        if (!keys.offer(recordKey)) {
            overflowed.set(true);
        }
    }

    /** Hands over what was reported. On the writer's thread. */
    void drain(TreeUpdater upkeep) {
        for (byte[] next = keys.poll(); next != null; next = keys.poll()) {
            try {
                upkeep.damaged(ReadView.keyOf(next));
            } catch (MalformedException e) {
                throw new IllegalStateException("a record was read under no key", e);
            }
        }
        if (overflowed.getAndSet(false)) {
            upkeep.distrustAll();
        }
    }
}
