package coterie.storage.core;

import coterie.storage.core.SortedTables.Reader;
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

    /** What must be left beyond a batch's own need, for pages that a commit writes besides. */
    static final long HEADROOM_BYTES = 2L << 20;

    /**
     * How much more a batch writes than its values take: copies of the tree's pages, and runs that
     * do not fit.
     */
    private static final int WRITE_AMPLIFICATION = 4;

    /**
     * With so much left, hardly anybody fills the disk within {@link #CACHE_TTL_NANOS}. Whoever
     * does makes the group fail where the log is to grow, and nothing of it is lost.
     */
    private static final long CACHE_THRESHOLD_BYTES = 1L << 30;

    /** How long an answer of the disk is good where there is plenty. */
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

    /** Whether ordinary writes of so many bytes together may go on. */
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

    /**
     * Makes room for deletes of so many bytes together, out of the reserve if need be; false if
     * there is none left.
     */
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

    /** After a commit that found the disk full: gives the reserve up, if it is still there. */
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
     * Whether a commit failed for want of room: LMDB takes a write that was cut short for a fault
     * of the disk, so it counts how little is left, too.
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

    /** Once writes would find room beside it, be it within the file. */
    private void rebuildReserveIfPossible() throws IOException {
        long freeAfterReserve = space.usableBytes() - space.reserveBytes();
        if (!space.hasReserve()
                && freeAfterReserve >= 0
                && freeAfterReserve + freePageBytes() >= 2 * HEADROOM_BYTES) {
            space.rebuildReserve();
        }
    }

    private long freePageBytes() {
        TableUsage usage = tables.usage(Reader.WRITER);
        return Math.max(0, usage.endBytes() - usage.usedBytes());
    }

    private static long requiredBytes(long batchBytes) {
        return HEADROOM_BYTES + WRITE_AMPLIFICATION * batchBytes;
    }

    /**
     * What a batch may use: quickly answered where the file's own end is far, else with its free
     * pages counted.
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

    /** Whether ordinary writes were rejected the last time that somebody asked. */
    boolean isFull() {
        return full;
    }
}
