package coterie.storage.memory;

/**
 * What an array takes of a node's heap. ZGC gives a large array pages of its own, in multiples of 2
 * MiB. In a small heap, a value of 1 MiB therefore costs twice its length.
 */
public final class HeapCost {
    private static final long GRANULE_BYTES = 2 << 20;
    private static final long MAX_SHARED_PAGE_BYTES = 32 << 20;
    private static final int HEADER_BYTES = 16;

    /** Arrays up to this length cost their length. */
    public static final long MAX_EXACT_BYTES = maxExactBytes(Runtime.getRuntime().maxMemory());

    private HeapCost() {}

    public static long ofArray(long length) {
        return ofArray(length, MAX_EXACT_BYTES);
    }

    static long ofArray(long length, long maxExactBytes) {
        return length <= maxExactBytes
                ? length
                : Math.ceilDiv(length + HEADER_BYTES, GRANULE_BYTES) * GRANULE_BYTES;
    }

    /** ZGC's shared pages take about a 32nd of the heap, and hold objects of up to an eighth. */
    static long maxExactBytes(long heapBytes) {
        long pageBytes = Math.clamp(heapBytes / 32, GRANULE_BYTES, MAX_SHARED_PAGE_BYTES);
        return Long.highestOneBit(pageBytes) / 8 - HEADER_BYTES;
    }
}
