package coterie.replication.quorum;

import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.shard.Event;
import coterie.replication.shard.ReplicationOperation;
import coterie.replication.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.SharedRecord;
import java.util.List;

/** Sends the result of a read to the stale replicas, after the client has its response. */
final class ReadRepair extends ReplicationOperation<Long> {

    static final long TIMEOUT_NANOS = 5_000_000_000L;

    private int outstanding;
    private long bytes;

    ReadRepair(ShardContext shard, Key key) {
        super(shard, key, TIMEOUT_NANOS, shard.inProgress().repairs()::remove);
    }

    void start(List<NodeId> behind, SharedRecord record) {
        outstanding = behind.size();
        bytes = record.siblings().sizeBytes();
        shard().inProgress().repairs().add(bytes);
        armDeadline();
        behind.forEach(node -> replicate(Target.primary(node), record));
    }

    @Override
    protected void heard(NodeId node, ReplicaState state) {
        if (state == ReplicaState.OK) {
            shard().happened(Event.READ_REPAIRED);
        }
        settle();
    }

    /** Whoever is behind then will be found by the next read. */
    @Override
    protected void ringChanged() {
        finish(bytes);
    }

    private void settle() {
        if (--outstanding == 0) {
            finish(bytes);
        }
    }

    @Override
    protected void expired() {
        finish(bytes);
    }
}
