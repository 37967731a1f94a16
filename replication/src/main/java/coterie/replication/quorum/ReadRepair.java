package coterie.replication.quorum;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.environment.Event;
import coterie.cluster.shard.ShardContext;
import coterie.replication.replica.ReplicationOperation;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.row.ReplicatedRecord;
import java.util.List;

/** Sends the result of a read to the stale replicas, after the client has its response. */
final class ReadRepair extends ReplicationOperation<Long> {

    static final long TIMEOUT_NANOS = 5_000_000_000L;

    private int pendingReplies;
    private long bytes;

    ReadRepair(ShardContext shard, Key key) {
        super(shard, key, TIMEOUT_NANOS, shard.activeOperations().readRepairLimiter()::release);
    }

    void start(List<NodeId> staleReplicas, ReplicatedRecord record) {
        pendingReplies = staleReplicas.size();
        bytes = record.siblings().sizeBytes();
        shard().activeOperations().readRepairLimiter().acquire(bytes);
        armDeadline();
        staleReplicas.forEach(node -> replicate(Target.primary(node), record));
    }

    @Override
    protected void onReplicaResult(NodeId node, ReplicaState state) {
        if (state == ReplicaState.OK) {
            shard().recordEvent(Event.READ_REPAIRED);
        }
        countReply();
    }

    /** Gives up. The next read will detect any replica that is still stale. */
    @Override
    protected void onRingChanged() {
        finish(bytes);
    }

    private void countReply() {
        if (--pendingReplies == 0) {
            finish(bytes);
        }
    }

    @Override
    protected void onDeadline() {
        finish(bytes);
    }
}
