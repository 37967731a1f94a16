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

    /** The most records of a step: it stands between two commits, and writes wait for it. */
    public static final int MAX_RECORDS = 512;

    /** The bytes after which a step ends, unless it is told an earlier end. */
    public static final long MAX_BYTES = 1L << 20;

    /**
     * @throws IllegalArgumentException where a number is out of its range
     */
    public Rehash {
        if (maxRecords < 1 || maxRecords > MAX_RECORDS || maxBytes < 1 || maxBytes > MAX_BYTES) {
            throw new IllegalArgumentException(
                    "a step of " + maxRecords + " records and " + maxBytes + " bytes");
        }
    }

    /** As large a step as there may be through whatever is not trusted in a partition. */
    public static Rehash all(PartitionId partition, TreeShape shape) {
        return new Rehash(partition, shape.allLeaves(), false, MAX_RECORDS, MAX_BYTES);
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
