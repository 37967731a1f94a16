package coterie.replication.repair;

import coterie.replication.shard.Operation;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerRequest;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.ShardMap;
import java.util.List;
import java.util.function.Consumer;

/**
 * Tells every shard of every member to give up its lost keys and ranges. A member that does not
 * respond keeps them, and continues to report them. The result is whether any shard had a loss.
 */
public final class LossAcceptance extends Operation<Boolean> {
    private int pendingCalls;
    private boolean hadLoss;

    public LossAcceptance(ShardContext shard, long timeoutNanos, Consumer<Boolean> listener) {
        super(shard, timeoutNanos, listener);
    }

    public void start() {
        armDeadline();
        List<NodeId> members =
                shard().rings().metadata().membership().states().keySet().stream()
                        .filter(shard().rings().topology()::hasMember)
                        .toList();
        pendingCalls = members.size();
        members.forEach(member -> send(member, shard().rings().readRing().partitioner().all()));
    }

    private void send(NodeId member, List<PartitionId> remaining) {
        if (remaining.isEmpty()) {
            if (--pendingCalls == 0) {
                finish(hadLoss);
            }
            return;
        }
        call(
                member,
                id -> new PeerRequest.AcceptLoss(id, shard().epoch(), remaining.getFirst()),
                reply -> {
                    hadLoss |= reply.hadLoss();
                    ShardMap shards = new ShardMap(reply.shardCount());
                    send(member, shards.withoutShardOf(remaining.getFirst(), remaining));
                },
                _ -> send(member, List.of()));
    }

    /** Continues, because accepting the loss of strong keys begins an epoch. */
    @Override
    protected void onRingChanged() {}

    @Override
    protected void onDeadline() {
        finish(hadLoss);
    }
}
