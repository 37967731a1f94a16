package coterie.storage.core;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.StampedLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory write buffers above LMDB. From top to bottom they are the applied updates that
 * await their sync, the <em>active</em> memtable of rows synced in the commit log, and the
 * <em>frozen</em> memtable that is being flushed to LMDB.
 *
 * <p>Only the writer changes them. Readers take an {@link OverlayStack}, which stays valid across
 * later freezes and commits.
 */
public final class WriteBuffers {

    private final boolean isUnsyncedVisible;
    private final StampedLock lock = new StampedLock();
    private final KeyedHash hash;
    private WriteBatch unsynced = new WriteBatch();
    private Memtable active;
    private @Nullable Memtable frozen;
    private long syncedRecords;
    private volatile long visibleRecords;
    private volatile OverlayStack synced = OverlayStack.EMPTY;
    private volatile OverlayStack visible = OverlayStack.EMPTY;

    /**
     * @param isUnsyncedVisible whether readers see what a crash may take back: in async durability
     * @param records how many LMDB holds
     */
    WriteBuffers(boolean isUnsyncedVisible, long records, KeyedHash hash) {
        this.isUnsyncedVisible = isUnsyncedVisible;
        this.syncedRecords = records;
        this.hash = hash;
        this.active = new Memtable(hash);
        publish();
    }

    private void publish() {
        List<Overlay> layers = new ArrayList<>();
        layers.add(active);
        if (frozen != null) {
            layers.add(frozen);
        }
        synced = new OverlayStack(List.copyOf(layers));
        if (isUnsyncedVisible) {
            layers.addFirst(unsynced);
        }
        visible = new OverlayStack(List.copyOf(layers));
        updateVisibleCount();
    }

    private void updateVisibleCount() {
        visibleRecords = syncedRecords + (isUnsyncedVisible ? unsynced.recordCountDelta() : 0);
    }

    /** How many records readers may find. From any thread. */
    long recordCount() {
        return visibleRecords;
    }

    /** What is synced: what the trees show, and what the tables of hints and tombstones do. */
    OverlayStack syncedOverlays() {
        return synced;
    }

    /** What readers of records look at before LMDB. */
    OverlayStack visibleOverlays() {
        return visible;
    }

    /** Where the writer applies what it takes. */
    WriteBatch unsyncedBatch() {
        return unsynced;
    }

    /** Applies to what readers may look at together. */
    void apply(Runnable changes) {
        if (isUnsyncedVisible) {
            withWriteLock(changes);
            updateVisibleCount();
        } else {
            changes.run();
        }
    }

    /** What was applied is lost. */
    void discardUnsynced() {
        unsynced = new WriteBatch();
        publish();
    }

    /**
     * What was applied is synced.
     *
     * @param entry its bytes in the log
     * @param whileLocked what belongs to it, for {@link #readAtomically}
     */
    void onSynced(ByteBuffer entry, Runnable whileLocked) {
        withWriteLock(() -> {
            active.applyLogEntry(entry, unsynced);
            syncedRecords += unsynced.recordCountDelta();
            whileLocked.run();
            unsynced = new WriteBatch();
            publish();
        });
    }

    /** Sets what is active apart, for LMDB. Only while nothing is frozen. */
    Memtable freeze() {
        if (frozen != null) {
            throw new IllegalStateException("there is a frozen memtable");
        }
        Memtable memtable = active;
        frozen = memtable;
        active = new Memtable(hash);
        publish();
        return memtable;
    }

    /** LMDB holds what was frozen. */
    void discardFrozen() {
        frozen = null;
        publish();
    }

    /** Whether the log has a record of the key since the last freeze. Asked by the writer only. */
    boolean hasActiveRecord(byte[] recordKey) {
        return active.hasRecord(recordKey);
    }

    /** Whether anything is active. */
    boolean hasActiveEntries() {
        return !active.isEmpty();
    }

    /** Whether anything is synced that LMDB may not hold. From any thread. */
    public boolean hasUnflushedEntries() {
        return synced.layers().stream().anyMatch(layer -> !layer.isEmpty());
    }

    /** About what is active takes. */
    long activeBytes() {
        return active.bytes();
    }

    /** The same with all that was written over. */
    long activeWrittenBytes() {
        return active.writtenBytes();
    }

    /** How many records, cells and hints are active. */
    int activeRows() {
        return active.dataRowCount();
    }

    /**
     * About what LMDB does not hold, synced or not. What was written over counts, or the log of a
     * few hot keys would take all the room of a small disk.
     */
    long unflushedDiskBytes() {
        Memtable frozenMemtable = frozen;
        return unsynced.bytes()
                + active.diskBytes()
                + (frozenMemtable == null ? 0 : frozenMemtable.diskBytes());
    }

    private void withWriteLock(Runnable change) {
        long stamp = lock.writeLock();
        try {
            change.run();
        } finally {
            lock.unlockWrite(stamp);
        }
    }

    /**
     * Reads several keys so that no group of updates is half among them: whoever takes a hint over
     * into a record and then removes it hides it from nobody. It is run again if a group came in
     * between, and then holds up the next one.
     */
    <T> T readAtomically(Supplier<T> read) {
        long stamp = lock.tryOptimisticRead();
        if (stamp != 0) {
            T result = read.get();
            if (lock.validate(stamp)) {
                return result;
            }
        }
        stamp = lock.readLock();
        try {
            return read.get();
        } finally {
            lock.unlockRead(stamp);
        }
    }
}
