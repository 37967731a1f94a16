package coterie.replication.quorum;

import coterie.cluster.shard.Operation;
import coterie.cluster.shard.ShardContext;
import coterie.replication.replica.ReadReply;
import coterie.replication.replica.ReplicaRead;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.row.StoredRecord;
import coterie.storage.version.CausalContext;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Collects a key's causal context from all members, including their hints. If a client has seen a
 * write outside that context, the write was deleted and its tombstone purged, so no response can
 * include it.
 *
 * <p>Every member must respond and be verified, because any of them may have the only hint. The
 * primaries are queried after all others have responded. Hints and records move towards the
 * primaries, and are removed only once they are durable there, so nothing in transit is missed.
 */
final class ClusterContextRead extends Operation<@Nullable CausalContext> {

    private final Key key;
    private final Deque<List<NodeId>> remainingRounds = new ArrayDeque<>(2);
    private final Set<NodeId> pendingNodes = new TreeSet<>();
    private CausalContext mergedContext = CausalContext.EMPTY;

    /**
     * @param n the N of the client's read
     * @param listener receives the merged context, or null if a member failed to give a verified
     *     reply
     */
    ClusterContextRead(
            ShardContext shard,
            Key key,
            int n,
            long timeoutNanos,
            Consumer<@Nullable CausalContext> listener) {
        super(
                shard,
                timeoutNanos,
                context -> {
                    shard.activeOperations().contextReadLimiter().release(/* recordBytes= */ 0);
                    listener.accept(context);
                });
        this.key = key;
        List<NodeId> primaries =
                shard.rings().topology().writeReplicas(shard.rings().partitionOf(key), n);
        remainingRounds.add(
                shard.rings().metadata().membership().states().keySet().stream()
                        .filter(shard.rings().topology()::hasMember)
                        .filter(member -> !primaries.contains(member))
                        .toList());
        remainingRounds.add(primaries);
    }

    static boolean hasCapacity(ShardContext shard) {
        return !shard.activeOperations().contextReadLimiter().isFull();
    }

    void start() {
        shard().activeOperations().contextReadLimiter().acquire(/* recordBytes= */ 0);
        armDeadline();
        queryNextRoundOrFinish();
    }

    private void queryNextRoundOrFinish() {
        while (pendingNodes.isEmpty() && !remainingRounds.isEmpty()) {
            List<NodeId> round = remainingRounds.remove();
            pendingNodes.addAll(round);
            for (NodeId node : round) {
                call(node, this::readRequest, reply -> onReadReply(node, reply), _ -> finish(null));
            }
        }
        if (pendingNodes.isEmpty()) {
            finish(mergedContext);
        }
    }

    private ReplicaRead readRequest(long id) {
        int maxReplicas = StoredRecord.MAX_REPLICA_COUNT;
        return new ReplicaRead(id, shard().epoch(), key, maxReplicas, maxReplicas, true);
    }

    private void onReadReply(NodeId from, ReadReply reply) {
        if (reply.verified()) {
            if (!reply.isLost()) {
                mergedContext = mergedContext.join(reply.record().siblings().context());
            }
            pendingNodes.remove(from);
            queryNextRoundOrFinish();
        } else {
            finish(null);
        }
    }

    /** Fails, because the queries could miss a record that moves between nodes. */
    @Override
    protected void onRingChanged() {
        finish(null);
    }

    @Override
    protected void onDeadline() {
        finish(null);
    }
}
