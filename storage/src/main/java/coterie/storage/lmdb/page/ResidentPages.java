package coterie.storage.lmdb.page;

import java.nio.ByteBuffer;

/**
 * Asks the operating system whether pages are in memory. The system call costs more than searching
 * a page, so a positive result is cached for up to a second: a page that has just been read is
 * among the last to be evicted. An absent page suggests that memory is short, and clears the cache.
 * Not thread-safe.
 */
public final class ResidentPages {

    public static final long VALID_NANOS = 1_000_000_000;

    /** Enough for 1 GiB of adjacent pages. */
    public static final int MANY_SLOTS = 4_096;

    /** The cache size for a reader that seldom returns to a leaf. */
    public static final int FEW_SLOTS = 128;

    private final ByteBuffer scratch = ByteBuffer.allocateDirect(256);
    private final long scratchAddress = MappedMemory.addressOf(scratch);

    // A slot has one bit for each page in a group of 64, and is valid for one generation.
    private final long[] groups;
    private final long[] generations;
    private final long[] residentBits;
    private final boolean checksGroups;
    private boolean hasMissed;
    private long generation;
    private long period;

    /**
     * @param checksGroups whether one system call may mark 64 pages as resident if all are in
     *     memory. That saves most calls, but those of the pages that nobody reads may be evicted
     *     while they are still marked.
     */
    public ResidentPages(int slots, boolean checksGroups) {
        this.checksGroups = checksGroups && MappedMemory.CAN_CHECK_RESIDENCY;
        groups = new long[slots];
        generations = new long[slots];
        residentBits = new long[slots];
    }

    /**
     * Expires the cached results if their period has ended. Call this before each series of checks.
     */
    public void setTime(long nanos) {
        if (nanos / VALID_NANOS != period) {
            period = nanos / VALID_NANOS;
            hasMissed = false;
            forget();
        }
    }

    public void forget() {
        generation++;
    }

    public boolean contains(long address, long bytes) {
        if (bytes > MappedMemory.PAGE_BYTES) {
            return check(address, bytes);
        }
        long page = address / MappedMemory.PAGE_BYTES;
        long group = page / Long.SIZE;
        long bit = 1L << (page % Long.SIZE);
        int slot = (int) group & (groups.length - 1);
        if (groups[slot] != group || generations[slot] != generation) {
            groups[slot] = group;
            generations[slot] = generation;
            residentBits[slot] = checksGroups && !hasMissed && containsGroup(group) ? -1 : 0;
        }
        if ((residentBits[slot] & bit) == 0 && !check(address, bytes)) {
            return false;
        }
        residentBits[slot] |= bit;
        return true;
    }

    private boolean containsGroup(long group) {
        long bytes = (long) Long.SIZE * MappedMemory.PAGE_BYTES;
        return MappedMemory.isResident(group * bytes, bytes, scratch, scratchAddress);
    }

    private boolean check(long address, long bytes) {
        // Without mincore, load the pages instead of checking them. That may block, but all reads
        // then go through views that are allowed to wait for the disk.
        boolean isResident =
                MappedMemory.CAN_CHECK_RESIDENCY
                        ? MappedMemory.isResident(address, bytes, scratch, scratchAddress)
                        : MappedMemory.tryLoad(address, bytes);
        if (!isResident) {
            hasMissed = true;
            forget();
        }
        return isResident;
    }
}
