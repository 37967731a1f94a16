package coterie.storage.core;

import java.io.IOException;

/**
 * Checks that there is disk space for a batch before any of its records are exposed. LMDB detects a
 * full disk only at commit, when the records are already being sent to other nodes.
 *
 * <p>There is space if the file can grow within both the disk and the maximum map size, or if it
 * has free pages. Ordinary writes never use the reserve. A delete that finds too little space
 * releases the reserve file, and ordinary writes are then rejected until the reserve can be
 * recreated.
 */
final class DiskSpaceGuard {

    /** The space required in addition to a batch's size, for LMDB's own bookkeeping pages. */
    static final long HEADROOM_BYTES = 2L << 20;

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
    private final long mapMaxBytes;
    private final EngineRuntime runtime;
    private long usableBytes;
    private long lastCheckNanos;
    private volatile boolean full;

    DiskSpaceGuard(Tables tables, DiskSpace space, long mapMaxBytes, EngineRuntime runtime)
            throws IOException {
        this.tables = tables;
        this.space = space;
        this.mapMaxBytes = mapMaxBytes;
        this.runtime = runtime;
        rebuildReserveIfPossible();
    }

    boolean hasSpaceForWrites(long batchBytes) {
        try {
            if (!space.hasReserve()) {
                rebuildReserveIfPossible();
            }
            full =
                    !space.hasReserve()
                            || availableBytes(mapMaxBytes - space.reserveBytes(), batchBytes)
                                    < requiredBytes(batchBytes);
            return !full;
        } catch (IOException e) {
            full = true;
            return false;
        }
    }

    /** Releases the reserve if the deletes need it. Returns false only on an I/O error. */
    boolean makeSpaceForDeletes(long batchBytes) {
        try {
            if (availableBytes(mapMaxBytes, batchBytes) < requiredBytes(batchBytes)
                    && space.hasReserve()) {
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
        return Math.max(0, usage.endBytes() - usage.usedBytes());
    }

    private static long requiredBytes(long batchBytes) {
        return HEADROOM_BYTES + WRITE_AMPLIFICATION * batchBytes;
    }

    /**
     * Returns the space available to a batch. Counting free pages is slow, so it is skipped if the
     * file can grow enough.
     */
    private long availableBytes(long mapLimit, long batchBytes) throws IOException {
        long maxGrowthBytes = Math.min(usableBytes(batchBytes), mapLimit - tables.endBytes());
        if (maxGrowthBytes >= requiredBytes(batchBytes)) {
            return maxGrowthBytes;
        }
        return Math.max(0, maxGrowthBytes) + freePageBytes();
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
    boolean isFull() {
        return full;
    }
}
