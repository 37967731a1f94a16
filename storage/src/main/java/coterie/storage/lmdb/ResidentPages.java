package coterie.storage.lmdb;

import java.nio.ByteBuffer;

/**
 * Asks the operating system whether pages are in memory. It remembers each for a moment, so that
 * the upper levels of a tree and hot keys need no system call: a page that has just been read is
 * among the last to be evicted. Not thread-safe.
 */
final class ResidentPages implements TreeSearch.Residency {

    private static final long VALID_NANOS = 10_000_000;
    private static final int SLOTS = 1_024;

    private final ByteBuffer scratch = ByteBuffer.allocateDirect(256);
    private final long scratchAddress = MappedMemory.addressOf(scratch);
    private final long[] addresses = new long[SLOTS];
    private final long[] checkedNanos = new long[SLOTS];
    private long nowNanos;

    /** Call this before each series of questions. */
    void setTime(long nanos) {
        nowNanos = nanos;
    }

    @Override
    public boolean contains(long address, long bytes) {
        if (bytes > MappedMemory.PAGE_BYTES) {
            return MappedMemory.isResident(address, bytes, scratch, scratchAddress);
        }
        int slot = (int) (address / MappedMemory.PAGE_BYTES) & (SLOTS - 1);
        if (addresses[slot] != address || nowNanos - checkedNanos[slot] > VALID_NANOS) {
            if (!MappedMemory.isResident(address, bytes, scratch, scratchAddress)) {
                return false;
            }
            addresses[slot] = address;
            checkedNanos[slot] = nowNanos;
        }
        return true;
    }
}
