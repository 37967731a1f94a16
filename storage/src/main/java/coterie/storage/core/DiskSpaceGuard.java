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
    private static final int AMPLIFICATION = 4;

    /**
     * With so much left, hardly anybody fills the disk within {@link #GOOD_NANOS}. Whoever does
     * makes the group fail where the log is to grow, and nothing of it is lost.
     */
    private static final long PLENTY_BYTES = 1L << 30;

    /** How long an answer of the disk is good where there is plenty. */
    private static final long GOOD_NANOS = 50_000_000;

    private final Tables tables;
    private final DiskSpace space;
    private final long mapMaxBytes;
    private final EngineRuntime host;
    private long usableBytes;
    private long askedAt;
    private volatile boolean full;

    DiskSpaceGuard(Tables tables, DiskSpace space, long mapMaxBytes, EngineRuntime host)
            throws IOException {
        this.tables = tables;
        this.space = space;
        this.mapMaxBytes = mapMaxBytes;
        this.host = host;
        rebuildIfRoom();
    }

    /** Whether ordinary writes of so many bytes together may go on. */
    boolean forWrites(long batchBytes) {
        try {
            if (!space.hasReserve()) {
                rebuildIfRoom();
            }
            full =
                    !space.hasReserve()
                            || available(mapMaxBytes - space.reserveBytes(), batchBytes)
                                    < need(batchBytes);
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
    boolean forDeletes(long batchBytes) {
        try {
            if (available(mapMaxBytes, batchBytes) < need(batchBytes) && space.hasReserve()) {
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
            boolean had = space.hasReserve() && space.reserveBytes() > 0;
            space.releaseReserve();
            return had;
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Whether a commit failed for want of room: LMDB takes a write that was cut short for a fault
     * of the disk, so it counts how little is left, too.
     */
    boolean explains(IOException fault) {
        return explains(space, fault);
    }

    static boolean explains(DiskSpace space, IOException fault) {
        try {
            return space.isNoSpace(fault) || space.usableBytes() < HEADROOM_BYTES;
        } catch (IOException _) {
            return false;
        }
    }

    /** Once writes would find room beside it, be it within the file. */
    private void rebuildIfRoom() throws IOException {
        long beside = space.usableBytes() - space.reserveBytes();
        if (!space.hasReserve() && beside >= 0 && beside + freeWithin() >= 2 * HEADROOM_BYTES) {
            space.rebuildReserve();
        }
    }

    private long freeWithin() {
        TableUsage fill = tables.fill(Reader.WRITER);
        return Math.max(0, fill.endBytes() - fill.usedBytes());
    }

    private static long need(long batchBytes) {
        return HEADROOM_BYTES + AMPLIFICATION * batchBytes;
    }

    /**
     * What a batch may use: quickly answered where the file's own end is far, else with its free
     * pages counted.
     */
    private long available(long mapLimit, long batchBytes) throws IOException {
        long growth = Math.min(usableBytes(batchBytes), mapLimit - tables.endBytes());
        if (growth >= need(batchBytes)) {
            return growth;
        }
        return Math.max(0, growth) + freeWithin();
    }

    private long usableBytes(long batchBytes) throws IOException {
        long now = host.nanos();
        if (usableBytes < PLENTY_BYTES + need(batchBytes) || now - askedAt > GOOD_NANOS) {
            usableBytes = space.usableBytes();
            askedAt = now;
        }
        return usableBytes;
    }

    /** Whether ordinary writes were rejected the last time that somebody asked. */
    boolean isFull() {
        return full;
    }
}
