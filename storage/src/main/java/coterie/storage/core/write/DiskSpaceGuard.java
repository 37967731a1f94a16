package coterie.storage.core.write;

import coterie.storage.core.runtime.DiskSpace;
import coterie.storage.core.runtime.EngineRuntime;
import coterie.storage.core.tables.BackupHold;
import coterie.storage.core.tables.TableUsage;
import coterie.storage.core.tables.Tables;
import java.io.IOException;

/**
 * Checks that there is disk space for a batch before any of its records are exposed. LMDB detects a
 * full disk only at commit, when the records are already being sent to other nodes.
 *
 * <p>There is space if the file can grow, or if it has free pages. Ordinary writes never use the
 * reserve. A delete that finds too little space releases the reserve file, and ordinary writes are
 * then rejected until the reserve can be recreated.
 *
 * <p>Free pages that a backup holds do not count. The backup is aborted if a write would be
 * rejected, and those pages would make it fit.
 */
public final class DiskSpaceGuard {

    /** The space required in addition to a batch's size, for LMDB's own bookkeeping pages. */
    public static final long HEADROOM_BYTES = 2L << 20;

    /**
     * The free disk space that is kept for the headroom of all shards: neither the commit log nor a
     * data file during a backup may grow into it. A data file never shrinks, so a shard that took
     * this space would leave the other shards without their headroom permanently.
     */
    private static final long SHARED_BYTES = 2 * HEADROOM_BYTES;

    /**
     * The disk space that flushing one row may take during a backup, when LMDB reuses no pages: a
     * new leaf in the row's table, one in an index, and one in the checksums.
     */
    private static final long PINNED_BYTES_PER_ROW = 3L * Tables.PAGE_BYTES;

    /**
     * The flusher may store at least this much in a chunk, however short of space the disk is. A
     * smaller chunk would spend most of its pages on copies of the branches above its rows.
     */
    private static final long MIN_CHUNK_BYTES = 16L * Tables.PAGE_BYTES;

    /**
     * The assumed ratio of disk usage to value size, which allows for copied B+ tree pages and
     * fragmentation.
     */
    private static final int WRITE_AMPLIFICATION = 4;

    /**
     * Free space is cached only above this amount, because the disk is then unlikely to fill within
     * {@link #CACHE_TTL_NANOS}. If it does, the commit fails when the log has to grow, and no data
     * is lost.
     */
    private static final long CACHE_THRESHOLD_BYTES = 1L << 30;

    /** How long a measurement of free space is reused. */
    private static final long CACHE_TTL_NANOS = 50_000_000;

    private final Tables tables;
    private final DiskSpace space;
    private final EngineRuntime runtime;
    private long usableBytes;
    private long lastCheckNanos;
    private volatile boolean full;

    public DiskSpaceGuard(Tables tables, DiskSpace space, EngineRuntime runtime)
            throws IOException {
        this.tables = tables;
        this.space = space;

        this.runtime = runtime;
        rebuildReserveIfPossible();
    }

    boolean hasSpaceForWrites(long batchBytes) {
        try {
            if (!space.hasReserve()) {
                rebuildReserveIfPossible();
            }
            full = !space.hasReserve() || missingBytes(usableBytes(batchBytes), batchBytes) > 0;
            return !full;
        } catch (IOException e) {
            full = true;
            return false;
        }
    }

    /**
     * Whether a backup is running, and the writer must flush this unflushed data to learn whether
     * more writes fit.
     *
     * <p>Each flush during a backup takes new pages. If the backup may be aborted, the writer
     * therefore waits until the data no longer fits on the whole disk. Otherwise the data must fit
     * into this shard's share of the disk, because the files of all shards grow at once.
     */
    boolean isShortDuringBackup(long bytes, long rows) {
        BackupHold backup = tables.backupHold();
        if (backup == null) {
            return false;
        }
        return backup.givesWay()
                ? missingBytes(shareBytes(bytes, 1), bytes) > 0
                : !fitsIntoShare(backup, bytes, rows);
    }

    private boolean fitsIntoShare(BackupHold backup, long bytes, long rows) {
        long growthBytes = shareBytes(bytes, backup.shardCount());
        return missingBytes(growthBytes, bytes) + rows * PINNED_BYTES_PER_ROW <= 0;
    }

    /**
     * Returns how many bytes the next chunk of a flush may store during a backup, without taking
     * the disk space of other shards. If no space is left, it first aborts a backup that may be
     * aborted.
     */
    long makeSpaceForChunk(long unflushedBytes, long unflushedRows) {
        BackupHold backup = tables.backupHold();
        if (backup == null
                || !backup.givesWay()
                || fitsIntoShare(backup, unflushedBytes, unflushedRows)) {
            return Long.MAX_VALUE;
        }
        abortBackupIfNeeded(0);
        long spareBytes = -missingBytes(shareBytes(unflushedBytes, backup.shardCount()), 0);
        return Math.max(MIN_CHUNK_BYTES, spareBytes / WRITE_AMPLIFICATION);
    }

    /**
     * Aborts a running backup if the batch does not fit on the disk, and the backup holds enough
     * free pages to make up the difference. If the batch would still fit by taking {@link
     * #SHARED_BYTES}, an abort helps only if it keeps the file from growing, so the backup must
     * then hold all the space that the batch requires.
     */
    void abortBackupIfNeeded(long batchBytes) {
        if (missingBytes(shareBytes(batchBytes, 1), batchBytes) > 0) {
            long missingBytes = missingBytes(usableBytesOrZero(batchBytes), batchBytes);
            boolean _ =
                    abortBackupIfItHolds(
                            missingBytes > 0 ? missingBytes : requiredBytes(batchBytes));
        }
    }

    /**
     * Aborts a running backup if a commit has failed for lack of space, and the backup holds enough
     * free pages to help. Returns whether the backup has released them.
     */
    boolean abortBackupAfter(IOException commitError) {
        return isDiskFullError(commitError) && abortBackupIfItHolds(HEADROOM_BYTES);
    }

    /**
     * Aborts a running backup that holds at least this many bytes. While the reserve is released,
     * the backup continues, because writes would be rejected even with its pages.
     */
    private boolean abortBackupIfItHolds(long bytes) {
        BackupHold backup = tables.backupHold();
        return backup != null && space.hasReserve() && backup.abortIfHolding(bytes);
    }

    /**
     * Returns how many bytes this shard's file may grow during a backup, if this many files share
     * the free disk space.
     */
    private long shareBytes(long batchBytes, int files) {
        long spareBytes = usableBytesOrZero(batchBytes) - SHARED_BYTES;
        return Math.max(0, HEADROOM_BYTES + Math.min(spareBytes, spareBytes / files));
    }

    /** Whether the log can grow by this much without taking the last space from the tables. */
    boolean canSpare(long bytes) {
        return bytes == 0 || usableBytesOrZero(bytes) - bytes >= SHARED_BYTES;
    }

    private long usableBytesOrZero(long bytes) {
        try {
            return usableBytes(bytes);
        } catch (IOException _) {
            return 0;
        }
    }

    /** Releases the reserve if the deletes need it. Returns false only on an I/O error. */
    boolean makeSpaceForDeletes(long batchBytes) {
        try {
            if (missingBytes(usableBytes(batchBytes), batchBytes) > 0 && space.hasReserve()) {
                space.releaseReserve();
            }
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Releases the reserve after a commit failed, and returns whether that freed any space. */
    boolean releaseReserve() {
        full = true;
        try {
            boolean hadReserve = space.hasReserve() && space.reserveBytes() > 0;
            space.releaseReserve();
            return hadReserve;
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * LMDB reports a short write as a generic I/O error, so any error on a nearly full disk also
     * counts as disk-full.
     */
    boolean isDiskFullError(IOException error) {
        return isDiskFullError(space, error);
    }

    static boolean isDiskFullError(DiskSpace space, IOException error) {
        try {
            return space.isDiskFullError(error) || space.usableBytes() < HEADROOM_BYTES;
        } catch (IOException _) {
            return false;
        }
    }

    /**
     * Recreates the reserve if that still leaves space for writes, counting the free pages in the
     * LMDB file.
     */
    private void rebuildReserveIfPossible() throws IOException {
        long freeAfterReserve = space.usableBytes() - space.reserveBytes();
        if (!space.hasReserve()
                && freeAfterReserve >= 0
                && freeAfterReserve + freePageBytes() >= 2 * HEADROOM_BYTES) {
            space.rebuildReserve();
        }
    }

    private long freePageBytes() {
        TableUsage usage = tables.usage();
        BackupHold backup = tables.backupHold();
        long heldBytes = backup == null ? 0 : backup.heldBytes();
        return Math.max(0, usage.endBytes() - usage.usedBytes() - heldBytes);
    }

    private static long requiredBytes(long batchBytes) {
        return HEADROOM_BYTES + WRITE_AMPLIFICATION * batchBytes;
    }

    /** Returns the space that a batch lacks if the file can grow this far. It fits at 0 or less. */
    private long missingBytes(long growthBytes, long batchBytes) {
        return requiredBytes(batchBytes) - growthBytes - freePageBytes();
    }

    private long usableBytes(long batchBytes) throws IOException {
        long now = runtime.nanos();
        if (usableBytes < CACHE_THRESHOLD_BYTES + requiredBytes(batchBytes)
                || now - lastCheckNanos > CACHE_TTL_NANOS) {
            usableBytes = space.usableBytes();
            lastCheckNanos = now;
        }
        return usableBytes;
    }

    /** Whether the most recent check found too little space for ordinary writes. */
    public boolean isFull() {
        return full;
    }
}
