package coterie.storage.memory;

/**
 * What an array takes of a node's heap. G1 gives an array of more than half a region whole regions
 * of its own, so an array of 2 MiB costs twice its length.
 */
public final class HeapCost {

    /** The size of a region, which the launcher sets. */
    public static final int REGION_BYTES = 4 << 20;

    private static final int HEADER_BYTES = 16;

    /** Arrays up to this length cost their length. */
    public static final long MAX_EXACT_BYTES = REGION_BYTES / 2 - HEADER_BYTES;

    private HeapCost() {}

    public static long ofArray(long length) {
        return length <= MAX_EXACT_BYTES
                ? length
                : Math.ceilDiv(length + HEADER_BYTES, REGION_BYTES) * REGION_BYTES;
    }
}
