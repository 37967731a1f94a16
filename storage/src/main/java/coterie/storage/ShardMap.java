package coterie.storage;

import coterie.ring.PartitionId;
import java.util.List;

/**
 * Maps partitions to a node's shards. The number of shards may differ between nodes.
 *
 * @param shards 1 to {@link #MAX_SHARDS}, fixed when the data directory is created
 */
public record ShardMap(int shards) {

    public static final int MAX_SHARDS = 256;

    public ShardMap {
        if (shards < 1 || shards > MAX_SHARDS) {
            throw new IllegalArgumentException(
                    "shards must be 1 to " + MAX_SHARDS + ", but are " + shards);
        }
    }

    /** Returns the zero-based index of the shard that stores the partition. */
    public int shardOf(PartitionId partition) {
        return partition.value() % shards;
    }

    /** Returns those of the partitions that belong to other shards than the given one. */
    public List<PartitionId> withoutShardOf(PartitionId partition, List<PartitionId> partitions) {
        return partitions.stream().filter(other -> shardOf(other) != shardOf(partition)).toList();
    }
}
