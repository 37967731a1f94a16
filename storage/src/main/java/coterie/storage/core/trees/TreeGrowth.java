package coterie.storage.core.trees;

import coterie.ring.HashRange;
import coterie.ring.PartitionId;
import coterie.storage.core.tables.ReadView;
import coterie.storage.core.tables.Tables;
import coterie.storage.merkle.TreeShape;
import coterie.storage.scan.ShardTable;
import java.nio.ByteBuffer;

/**
 * Decides how many leaves a partition's Merkle trees need. Key hashes are uniform, so the spacing
 * of the first few gives an estimate of their total number. The keys of a collection share one hash
 * and count once, because splitting a leaf cannot separate them.
 *
 * <p>It reads only the tables, because sorting the memtable would delay writes.
 *
 * @param recordsPerLeaf the mean number of records above which leaves are split
 */
record TreeGrowth(Tables tables, ShardTable table, int recordsPerLeaf) {

    /**
     * The number of hashes to sample, which gives the estimate a relative standard error of 1/8.
     */
    private static final int SAMPLES = 64;

    /**
     * Returns the current shape, or one with more leaves if the partition has outgrown it. Writer
     * thread only.
     */
    TreeShape targetShape(PartitionId partition, TreeShape current, long shardRecords) {
        // Cap the estimate by the shard's size, because clients could choose keys that hash into
        // the sampled range.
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

    private long estimateHashes(ReadView view, PartitionId partition, HashRange range) {
        long hash = range.first();
        for (int found = 0; found < SAMPLES; found++) {
            hash = nextHash(view, partition, hash + 1, range.last());
            if (hash == range.last()) {
                return found;
            }
        }
        // Both differences are halved so that the unsigned values fit in a signed long.
        double sampledFraction =
                (double) ((hash - range.first()) >>> 1)
                        / (double) ((range.last() - range.first()) >>> 1);
        return (long) (SAMPLES / sampledFraction);
    }

    private long nextHash(ReadView view, PartitionId partition, long from, long defaultHash) {
        long[] next = {defaultHash};
        ByteBuffer start = ByteBuffer.allocate(Short.BYTES + Long.BYTES);
        view.walk(
                table,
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
