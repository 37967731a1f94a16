package coterie.replication.repair;

import coterie.cluster.message.PeerReply;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.RangeLosses;
import coterie.cluster.shard.Operation;
import coterie.cluster.shard.PeerShards;
import coterie.cluster.shard.ShardContext;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Tells every shard of every member to give up its lost keys, and then the metadata log to give up
 * the lost ranges. A member that does not respond keeps its keys, and continues to report them.
 */
public final class LossAcceptance extends Operation<LossAcceptance.Result> {
    public enum Result {
        NO_LOSS,
        ACCEPTED,
        /** The metadata log must accept the rest, which also affects tables, locks and feeds. */
        STRONG_KEYS_REMAIN,
        /** The metadata log has yet to learn of a loss, or has not committed its acceptance. */
        RANGES_REMAIN
    }

    private final @Nullable String bucket;
    private int pendingCalls;
    private boolean hadLoss;
    private boolean hasUnreportedLoss;
    private boolean hasLostStrongKeys;
    private boolean lacksStrongKeys;

    /**
     * Gives up the losses that the shard's metadata and the members know of.
     *
     * @param bucket a bucket that is being dropped, or null for all losses
     */
    public static void start(
            ShardContext shard,
            @Nullable String bucket,
            long timeoutNanos,
            Consumer<Result> listener) {
        RangeLosses losses = shard.rings().metadata().losses();
        if (bucket == null ? losses.lost().isEmpty() : !losses.mayAffect(bucket)) {
            new LossAcceptance(shard, bucket, timeoutNanos, listener).askMembers();
            return;
        }
        // The members are asked before the ranges are accepted. Accepting them begins a new epoch,
        // which resets what the members know about lost strong keys.
        Command acceptRanges = new Command.AcceptLostRanges(shard.epoch(), bucket);
        Consumer<Result> next =
                result ->
                        shard.commit(
                                acceptRanges,
                                timeoutNanos,
                                state ->
                                        listener.accept(
                                                state != null ? result : Result.RANGES_REMAIN));
        LossAcceptance acceptance = new LossAcceptance(shard, bucket, timeoutNanos, next);
        acceptance.hadLoss = true;
        acceptance.askMembers();
    }

    private LossAcceptance(
            ShardContext shard,
            @Nullable String bucket,
            long timeoutNanos,
            Consumer<Result> listener) {
        super(shard, timeoutNanos, listener);
        this.bucket = bucket;
    }

    private void askMembers() {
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
                id -> new AcceptLoss(id, shard().epoch(), partition, bucket),
                reply -> {
                    hadLoss |= reply.hadLoss();
                    hasLostStrongKeys |= reply.hasLostStrongKeys();
                    lacksStrongKeys |= reply.lacksStrongKeys();
                    next.accept(reply.shardCount());
                },
                failure -> {
                    PeerReply.Refused rejection = failure.rejection();
                    hasUnreportedLoss |=
                            rejection != null && rejection.reason() == PeerReply.Reason.DATA_LOST;
                    onMemberDone();
                });
    }

    private void onMemberDone() {
        if (--pendingCalls == 0) {
            finish(result());
        }
    }

    /**
     * Combines the replies. Strong keys that are missing, but may yet be repaired, are given up
     * only if there was no other loss to accept. Otherwise the operator may have meant only that
     * loss.
     */
    private Result result() {
        if (hasUnreportedLoss) {
            return Result.RANGES_REMAIN;
        }
        ClusterMetadata metadata = shard().rings().metadata();
        if (metadata.strong().isInUse() && (hasLostStrongKeys || (lacksStrongKeys && !hadLoss))) {
            return Result.STRONG_KEYS_REMAIN;
        }
        return hadLoss ? Result.ACCEPTED : Result.NO_LOSS;
    }

    @Override
    protected void onDeadline() {
        finish(result());
    }
}
