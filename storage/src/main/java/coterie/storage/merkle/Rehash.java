package coterie.storage.merkle;

import coterie.ring.PartitionId;

/**
 * A request for one bounded step of recomputing Merkle tree leaves from the stored records. It
 * reads the next records of the untrusted leaves in a range. A step over all leaves first splits
 * them if they have grown too large.
 *
 * @param partition the partition of the leaves
 * @param leaves the range
 * @param fromScratch whether to mark all leaves of the range as untrusted first; set it only in the
 *     first step, or the rehash never ends
 * @param maxRecords the maximum number of records, 1 to {@value #MAX_RECORDS}
 * @param maxBytes the size at which the step ends, although it always reads one record
 */
public record Rehash(
        PartitionId partition,
        LeafSpan leaves,
        boolean fromScratch,
        int maxRecords,
        long maxBytes) {

    /**
     * The maximum number of records per step. A step runs between two commits, so writes wait for
     * it.
     */
    public static final int MAX_RECORDS = 512;

    /** The upper limit for {@code maxBytes}. */
    public static final long MAX_BYTES = 1L << 20;

    /**
     * @throws IllegalArgumentException if a limit is out of range
     */
    public Rehash {
        if (maxRecords < 1 || maxRecords > MAX_RECORDS || maxBytes < 1 || maxBytes > MAX_BYTES) {
            throw new IllegalArgumentException(
                    "rehash limits are out of range: "
                            + maxRecords
                            + " records and "
                            + maxBytes
                            + " bytes");
        }
    }

    /**
     * The result of one step.
     *
     * @param records records read
     * @param bytes their approximate size
     * @param untrustedLeafCount the number of leaves in the range that are still untrusted; 0 when
     *     the rehash is complete
     */
    public record StepResult(int records, long bytes, int untrustedLeafCount) {}
}
