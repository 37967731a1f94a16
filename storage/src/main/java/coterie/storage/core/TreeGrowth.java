package coterie.storage.core;

import coterie.ring.HashRange;
import coterie.ring.PartitionId;
import coterie.storage.merkle.TreeShape;
import coterie.storage.table.ShardTable;
import java.nio.ByteBuffer;

/**
 * Decides how many leaves a partition's Merkle trees need. Hashes are uniform, so the distance
 * between the first few tells how many there are. A collection has one hash, and counts once
 * because no split could divide it.
 *
 * <p>It reads only the tables, because writes would wait while the memtable is sorted.
 *
 * @param recordsPerLeaf the mean number of records above which leaves are split
 */
record TreeGrowth(Tables tables, int recordsPerLeaf) {

    /** Gives a standard error of an eighth. */
    private static final int SAMPLES = 64;

    /** The current shape, or a deeper one. Only the writer calls it. */
    TreeShape targetShape(PartitionId partition, TreeShape current, long shardRecords) {
        // The shard's size also limits the estimate, because clients can aim keys at the sample.
        long maxLeaves = shardRecords / recordsPerLeaf;
        if (maxLeaves <= current.leafCount()) {
            return current;
        }
        try (ReadView view = tables.writerView().open()) {
            long hashes = estimateHashes(view, partition, current.partitioner().range(partition));
            return current.withMinLeaves(
                    Math.clamp(hashes / recordsPerLeaf, current.leafCount(), maxLeaves));
        }
    }

    private static long estimateHashes(ReadView view, PartitionId partition, HashRange range) {
        long hash = range.first();
        for (int found = 0; found < SAMPLES; found++) {
            hash = nextHash(view, partition, hash + 1, range.last());
            if (hash == range.last()) {
                return found;
            }
        }
        // Halved, because the differences are unsigned.
        double sampledFraction =
                (double) ((hash - range.first()) >>> 1)
                        / (double) ((range.last() - range.first()) >>> 1);
        return (long) (SAMPLES / sampledFraction);
    }

    private static long nextHash(
            ReadView view, PartitionId partition, long from, long defaultHash) {
        long[] next = {defaultHash};
        ByteBuffer start = ByteBuffer.allocate(Short.BYTES + Long.BYTES);
        view.walk(
                ShardTable.RECORDS,
                start.putShort((short) partition.value()).putLong(from).array(),
                (key, _) -> {
                    if (key.remaining() >= start.capacity()
                            && key.getShort() == partition.value()) {
                        next[0] = key.getLong();
                    }
                    return false;
                });
        return next[0];
    }
}
