package coterie.replication.quorum;

import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.shard.PeerCall;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerRequest;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Finds out whether a replica with a late page is frozen. A scan may rightly take long, but a node
 * that is only busy with one still responds to a probe.
 */
final class StallDetector {

    /** How long a page may take before its replica is probed. */
    static final long LATE_PAGE_NANOS = 50_000_000;

    /** Added to the replica's usual latency. */
    private static final long PROBE_TIMEOUT_NANOS = 150_000_000;

    private final ShardContext shard;
    private final Consumer<NodeId> onStalled;
    private final Set<NodeId> probedNodes = new TreeSet<>();

    /**
     * @param onStalled may be called after the caller's operation has ended
     */
    StallDetector(ShardContext shard, Consumer<NodeId> onStalled) {
        this.shard = shard;
        this.onStalled = onStalled;
    }

    /** Probes the replica, unless a probe is in flight. */
    void suspect(NodeId node, PartitionId partition) {
        if (probedNodes.add(node)) {
            new PeerCall(shard, node, PROBE_TIMEOUT_NANOS + shard.latencies().hedgeAfterNanos(node))
                    .send(
                            id -> new PeerRequest.Probe(id, shard.epoch(), partition),
                            _ -> probedNodes.remove(node),
                            failure -> {
                                probedNodes.remove(node);
                                if (failure.state() == ReplicaState.TIMEOUT) {
                                    onStalled.accept(node);
                                }
                            });
        }
    }
}
