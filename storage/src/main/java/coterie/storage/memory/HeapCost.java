package coterie.storage.memory;

/**
 * What an array takes of a node's heap. G1 gives an array of more than half a region whole regions
 * of its own, so an array of 2 MiB costs twice its length. A smaller array never spans regions, so
 * only three arrays of 1 MiB fit into one, and each costs a third of it.
 */
public final class HeapCost {

    /** The size of a region, which the launcher sets. */
    public static final int REGION_BYTES = 4 << 20;

    private static final int HEADER_BYTES = 16;

    /** Arrays up to this length count as their length. They waste at most 6% of a region. */
    public static final long MAX_EXACT_BYTES = REGION_BYTES / 16 - HEADER_BYTES;

    private HeapCost() {}

    public static long ofArray(long length) {
        if (length <= MAX_EXACT_BYTES) {
            return length;
        }
        long objectBytes = length + HEADER_BYTES;
        return objectBytes <= REGION_BYTES
                ? REGION_BYTES / (REGION_BYTES / objectBytes)
                : Math.ceilDiv(objectBytes, REGION_BYTES) * REGION_BYTES;
    }
}
