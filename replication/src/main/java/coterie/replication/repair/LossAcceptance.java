package coterie.replication.repair;

import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.shard.Operation;
import coterie.replication.shard.PeerShards;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerRequest;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Tells every shard of every member to give up its lost keys and ranges. A member that does not
 * respond keeps them, and continues to report them.
 */
public final class LossAcceptance extends Operation<LossAcceptance.Result> {
    public enum Result {
        NO_LOSS,
        ACCEPTED,
        /** The metadata log must accept the rest, which also affects tables, locks and feeds. */
        STRONG_KEYS_REMAIN
    }

    private final @Nullable String bucket;
    private int pendingCalls;
    private boolean hadLoss;
    private boolean hasLostStrongKeys;
    private boolean lacksStrongKeys;

    /**
     * @param bucket a bucket that is being dropped, or null for all losses
     */
    public LossAcceptance(
            ShardContext shard,
            @Nullable String bucket,
            long timeoutNanos,
            Consumer<Result> listener) {
        super(shard, timeoutNanos, listener);
        this.bucket = bucket;
    }

    public void start() {
        armDeadline();
        List<NodeId> members =
                shard().rings().metadata().membership().states().keySet().stream()
                        .filter(shard().rings().topology()::hasMember)
                        .toList();
        pendingCalls = members.size();
        for (NodeId member : members) {
            PeerShards.visitAll(
                    shard().rings().readRing().partitioner().all(),
                    (partition, next) -> send(member, partition, next),
                    this::onMemberDone);
        }
    }

    private void send(NodeId member, PartitionId partition, IntConsumer next) {
        call(
                member,
                id -> new PeerRequest.AcceptLoss(id, shard().epoch(), partition, bucket),
                reply -> {
                    hadLoss |= reply.hadLoss();
                    hasLostStrongKeys |= reply.hasLostStrongKeys();
                    lacksStrongKeys |= reply.lacksStrongKeys();
                    next.accept(reply.shardCount());
                },
                _ -> onMemberDone());
    }

    private void onMemberDone() {
        if (--pendingCalls == 0) {
            finish(result());
        }
    }

    /**
     * Strong keys that may yet be repaired are given up only if the operator can mean nothing else.
     * Older releases do not report theirs.
     */
    private Result result() {
        ClusterMetadata metadata = shard().rings().metadata();
        if (metadata.strong().isInUse()
                && (hasLostStrongKeys
                        || (lacksStrongKeys && !hadLoss)
                        || !metadata.supports(ClusterVersion.V0_7))) {
            return Result.STRONG_KEYS_REMAIN;
        }
        return hadLoss ? Result.ACCEPTED : Result.NO_LOSS;
    }

    @Override
    protected void onDeadline() {
        finish(result());
    }
}
