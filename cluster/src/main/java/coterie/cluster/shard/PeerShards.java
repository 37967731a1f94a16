package coterie.cluster.shard;

import coterie.ring.PartitionId;
import coterie.storage.ShardMap;
import java.util.List;
import java.util.function.IntConsumer;

/** Reaches every shard of a peer, although only its replies tell how many it has. */
public final class PeerShards {

    public interface Visitor {
        /**
         * Sends a request to the shard of the partition.
         *
         * @param next takes the peer's shard count, and continues. The visit ends without that call
         */
        void visit(PartitionId partition, IntConsumer next);
    }

    private PeerShards() {}

    /** Visits one partition of each shard in turn, and then runs {@code onAllVisited}. */
    public static void visitAll(
            List<PartitionId> partitions, Visitor visitor, Runnable onAllVisited) {
        if (partitions.isEmpty()) {
            onAllVisited.run();
            return;
        }
        PartitionId first = partitions.getFirst();
        visitor.visit(
                first,
                shardCount ->
                        visitAll(
                                new ShardMap(shardCount).withoutShardOf(first, partitions),
                                visitor,
                                onAllVisited));
    }
}
