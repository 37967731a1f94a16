package coterie.replication;

import coterie.replication.membership.MetadataLog;
import coterie.replication.membership.RingPort;
import coterie.replication.shard.ClusterClock;
import coterie.replication.shard.Event;
import coterie.replication.strong.rollback.RollbackPort;
import coterie.replication.transport.message.TransferStatus;
import coterie.ring.Epoch;
import coterie.ring.MemberState;
import coterie.ring.NodeId;
import coterie.storage.StorageEngine;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Presents a node's shards as one unit to the node-wide roles. Runs on the first shard's mailbox.
 */
final class ShardGroup implements RingPort, RollbackPort {

    private final Node node;
    private final List<Shard> shards;
    private final LocalDiskId disk;
    private final @Nullable MetadataLog metadataLog;
    private final boolean beganEmpty;

    ShardGroup(Node node, List<Shard> shards, LocalDiskId disk, @Nullable MetadataLog metadataLog) {
        this.disk = disk;
        this.node = node;
        this.shards = shards;
        this.metadataLog = metadataLog;
        this.beganEmpty =
                shards.stream().allMatch(shard -> shard.context().engine().startedEmpty());
    }

    @Override
    public @Nullable TransferStatus transfers() {
        TransferStatus sum = TransferStatus.idle(node.adopted());
        for (TransferStatus status : node.transfers()) {
            if (!status.epoch().equals(sum.epoch())) {
                return null;
            }
            sum = sum.plus(status, TransferStatus.MAX_RUNNING);
        }
        return sum;
    }

    @Override
    public void mayFetch(Epoch begun) {
        node.mayFetch(begun);
    }

    @Override
    public boolean isReachable(NodeId member) {
        return node.isReachable(member);
    }

    @Override
    public ClusterClock clock() {
        return node.clock();
    }

    @Override
    public List<NodeId> others() {
        return node.agreed().membership().states().keySet().stream()
                .filter(member -> !member.equals(node.self()))
                .toList();
    }

    @Override
    public boolean isGivenUp(NodeId member) {
        return node.agreed().membership().states().get(member) == MemberState.REMOVED;
    }

    @Override
    public long position() {
        long sum = 0;
        for (Shard shard : shards) {
            sum += shard.context().engine().position();
        }
        return sum;
    }

    @Override
    public long recoveredPosition() {
        List<StorageEngine> engines =
                shards.stream().map(shard -> shard.context().engine()).toList();
        return engines.stream().anyMatch(StorageEngine::startedEmpty)
                ? Long.MAX_VALUE
                : engines.stream().mapToLong(StorageEngine::recoveredPosition).sum();
    }

    @Override
    public void keepIncarnations() {
        shards.forEach(shard -> shard.context().engine().keepIncarnation());
    }

    /**
     * Shards whose disk was lost are known to be empty, which says as much; but the acceptor may be
     * from a copy even then.
     */
    @Override
    public void forgot(Runnable durable) {
        MetadataLog part = metadataLog;
        if (part == null) {
            forgotten(durable);
        } else {
            part.forgot();
            forgotten(() -> part.onceDurable(durable));
        }
    }

    private void forgotten(Runnable durable) {
        Shard first = shards.getFirst();
        if (beganEmpty) {
            disk.forget(() -> first.post(durable));
            return;
        }
        first.context().happened(Event.FOLDER_ROLLED_BACK);
        disk.forget(() -> haveForgotten(durable));
    }

    private void haveForgotten(Runnable durable) {
        Shard first = shards.getFirst();
        List<Shard> left = new ArrayList<>(shards);
        for (Shard shard : shards) {
            Runnable done =
                    () ->
                            first.post(() -> {
                                if (left.remove(shard) && left.isEmpty()) {
                                    durable.run();
                                }
                            });
            shard.post(() -> shard.antiEntropy().forgot(done));
        }
    }
}
