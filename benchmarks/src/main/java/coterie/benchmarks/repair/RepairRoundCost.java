package coterie.benchmarks.repair;

/**
 * The network traffic of one anti-entropy round between two replicas, over all partitions. Bytes
 * are those of whole frames, in both directions.
 *
 * @param keys the number of keys on each replica
 * @param differingKeys how many of them differed
 * @param repairedKeys how many were repaired
 * @param messages in both directions
 * @param bytes of all messages
 * @param treeBytes the bytes for comparing Merkle trees
 * @param versionBytes the bytes for listing the versions under differing leaves
 * @param objectBytes the bytes for fetching, sending and acknowledging objects
 * @param differingBytes the stored size of the newer record of each differing key, which is a lower
 *     bound for any repair
 */
record RepairRoundCost(
        int keys,
        int differingKeys,
        long repairedKeys,
        long messages,
        long bytes,
        long treeBytes,
        long versionBytes,
        long objectBytes,
        long differingBytes) {

    /**
     * Returns the extra bytes per differing key, compared with a round between identical replicas.
     */
    double bytesPerDifference(RepairRoundCost baseline) {
        return differingKeys == 0 ? 0 : (double) (bytes - baseline.bytes) / differingKeys;
    }
}
