package coterie.storage.lmdb;

import java.nio.ByteBuffer;

/**
 * Asks the operating system whether pages are in memory, which costs more than to search them. It
 * remembers each for a moment, because a page that has just been read is among the last to be
 * evicted. An absent page suggests that memory is short, so all are then checked again. Not
 * thread-safe.
 */
final class ResidentPages implements TreeSearch.Residency {

    static final long VALID_NANOS = 1_000_000_000;
    private static final int SLOTS = 4_096;

    private final ByteBuffer scratch = ByteBuffer.allocateDirect(256);
    private final long scratchAddress = MappedMemory.addressOf(scratch);

    // A slot has one bit for each page in a group of 64, and is valid for one generation.
    private final long[] groups = new long[SLOTS];
    private final long[] generations = new long[SLOTS];
    private final long[] residentBits = new long[SLOTS];
    private long generation;
    private long period;

    /** Call this before each series of questions. */
    void setTime(long nanos) {
        if (nanos / VALID_NANOS != period) {
            period = nanos / VALID_NANOS;
            forget();
        }
    }

    void forget() {
        generation++;
    }

    @Override
    public boolean contains(long address, long bytes) {
        if (bytes > MappedMemory.PAGE_BYTES) {
            return check(address, bytes);
        }
        long page = address / MappedMemory.PAGE_BYTES;
        long group = page / Long.SIZE;
        long bit = 1L << (page % Long.SIZE);
        int slot = (int) group & (SLOTS - 1);
        if (groups[slot] != group || generations[slot] != generation) {
            groups[slot] = group;
            generations[slot] = generation;
            residentBits[slot] = 0;
        }
        if ((residentBits[slot] & bit) == 0 && !check(address, bytes)) {
            return false;
        }
        residentBits[slot] |= bit;
        return true;
    }

    private boolean check(long address, long bytes) {
        boolean isResident = MappedMemory.isResident(address, bytes, scratch, scratchAddress);
        if (!isResident) {
            forget();
        }
        return isResident;
    }
}
