package coterie.cluster.shard;

import coterie.cluster.message.Message;
import coterie.cluster.message.PeerRequest;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import java.util.HashMap;
import java.util.Map;

/**
 * Recognises the forwarded writes that may have waited through a pause of this node. Their clients
 * may long have continued elsewhere, and an old write would undo their newer ones.
 *
 * <p>A request carries no time, but each shard of a peer sends in order. What follows its reply to
 * a new probe was therefore sent after the pause. What precedes it is refused, and a sender that is
 * still waiting tries again.
 */
final class BacklogFilter {

    private final ShardContext shard;

    /** The probed senders, and whether each has replied. */
    private Map<Sender, Boolean> senders = new HashMap<>();

    private long pauseCount;

    private record Sender(NodeId node, long shardIndex) {}

    BacklogFilter(ShardContext shard) {
        this.shard = shard;
    }

    boolean mayBeStale(NodeId from, PeerRequest<?> request) {
        if (!shard.pauses().mayHaveBacklog(shard.environment().nanos())) {
            return false;
        }
        if (pauseCount != shard.pauses().pauseCount()) {
            pauseCount = shard.pauses().pauseCount();
            senders = new HashMap<>();
        }
        Map<Sender, Boolean> sinceThisPause = senders;
        Sender sender = new Sender(from, request.id() & ((1 << Message.SHARD_BITS) - 1));
        Boolean hasReplied = senders.putIfAbsent(sender, false);
        if (hasReplied == null) {
            PartitionId partition = request.partition(shard.rings().readRing().partitioner());
            new PeerCall(shard, from, PeerMonitor.UNRESPONSIVE_AFTER_NANOS)
                    .send(
                            id -> new PeerRequest.Probe(id, shard.epoch(), partition),
                            _ -> sinceThisPause.put(sender, true),
                            _ -> sinceThisPause.remove(sender));
        }
        return hasReplied == null || !hasReplied;
    }
}
