package coterie.storage.lmdb;

import java.nio.ByteBuffer;

/**
 * Asks the operating system whether pages are in memory, which costs more than to search them. It
 * remembers each for a moment, because a page that has just been read is among the last to be
 * evicted. An absent page suggests that memory is short, so all are then checked again. Not
 * thread-safe.
 */
final class ResidentPages {

    static final long VALID_NANOS = 1_000_000_000;

    /** Enough for 1 GiB of adjacent pages. */
    static final int MANY_SLOTS = 4_096;

    /** For a reader that seldom returns to a leaf. */
    static final int FEW_SLOTS = 128;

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
     * @param checksGroups whether one call may vouch for 64 pages if all are in memory. That saves
     *     most calls, but a page that is not read may be evicted sooner.
     */
    ResidentPages(int slots, boolean checksGroups) {
        this.checksGroups = checksGroups && MappedMemory.CAN_CHECK_RESIDENCY;
        groups = new long[slots];
        generations = new long[slots];
        residentBits = new long[slots];
    }

    /** Call this before each series of questions. */
    void setTime(long nanos) {
        if (nanos / VALID_NANOS != period) {
            period = nanos / VALID_NANOS;
            hasMissed = false;
            forget();
        }
    }

    void forget() {
        generation++;
    }

    boolean contains(long address, long bytes) {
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
        // Without mincore, only readers that may wait get here.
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
