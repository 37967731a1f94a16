package coterie.replication.quorum;

import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.ShardMap;
import java.util.List;

/** What decides whether the requests for two keys can share a round. */
record GroupCriteria(
        ShardContext shard, Key key, List<NodeId> primaries, QuorumSpec quorum, long timeoutNanos) {

    /** Requests that have waited for admission differ in their timeouts by less than this part. */
    private static final int TIMEOUT_TOLERANCE_DIVISOR = 256;

    boolean matches(GroupCriteria other) {
        return hasSameReplicas(other)
                && quorum.equals(other.quorum)
                && key.bucket().equals(other.key.bucket())
                && Math.abs(timeoutNanos - other.timeoutNanos)
                        <= timeoutNanos / TIMEOUT_TOLERANCE_DIVISOR;
    }

    /** A peer may have more shards than this node, and a message goes to only one of them. */
    private boolean hasSameReplicas(GroupCriteria other) {
        PartitionId own = shard.rings().partitionOf(key);
        PartitionId others = shard.rings().partitionOf(other.key);
        for (int i = 0; i < primaries.size(); i++) {
            NodeId node = primaries.get(i);
            if (!other.primaries.contains(node)) {
                return false;
            }
            ShardMap shards = shard.peers().shardsOf(node);
            if (shards.shardOf(own) != shards.shardOf(others)) {
                return false;
            }
        }
        return primaries.size() == other.primaries.size();
    }
}
