package coterie.storage.core.tables;

import coterie.storage.binary.MalformedException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A thread-safe queue of the records that failed their checksum, for the writer to remove from the
 * Merkle trees.
 */
public final class CorruptionReports {

    /** If the queue overflows, all of the shard's Merkle trees are marked as untrusted. */
    public static final int CAPACITY = 1_024;

    private final LinkedBlockingQueue<byte[]> keys = new LinkedBlockingQueue<>(CAPACITY);
    private final AtomicBoolean overflowed = new AtomicBoolean();

    /** Reports that this key's record failed its checksum. */
    public void report(byte[] recordKey) {
        if (!keys.offer(recordKey)) {
            overflowed.set(true);
        }
    }

    /** Must be called on the writer thread. */
    public void drainTo(TreeUpdater treeUpdater) {
        for (byte[] recordKey = keys.poll(); recordKey != null; recordKey = keys.poll()) {
            try {
                treeUpdater.onCorruptRecord(ReadView.keyOf(recordKey));
            } catch (MalformedException e) {
                throw new IllegalStateException("cannot decode the key of a corrupt record", e);
            }
        }
        if (overflowed.getAndSet(false)) {
            treeUpdater.markAllUntrusted();
        }
    }
}
