package coterie.replication.quorum;

import coterie.cluster.api.Failure;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.GetRequest;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.shard.ShardContext;
import coterie.replication.replica.ReplicationOperation;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.version.Siblings;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Stores the result of a strict read on R primaries before the response. It writes first to the
 * stale replicas that replied, and to a replica that was not queried if one of them fails, is
 * unhealthy or is late. During a ring change it needs R in each ring, so that a read in either
 * finds the result.
 */
final class WriteBack extends ReplicationOperation<Failure.@Nullable QuorumNotMet> {

    private final Siblings merged;
    private final ReadReplies replies;
    private final int replicaCount;
    private final Round round;
    private boolean writesToAll;

    /**
     * @param replies the read's replies, whose merge is written back
     * @param listener receives null once R primaries hold the merge, or else the failure. It is not
     *     called after a ring change, which restarts the read
     */
    WriteBack(
            ShardContext shard,
            GetRequest read,
            ReadReplies replies,
            QuorumSpec quorum,
            long timeoutNanos,
            Consumer<Failure.@Nullable QuorumNotMet> listener) {
        super(shard, read.key(), timeoutNanos, read.trace(), listener);
        this.merged = replies.merged();
        this.replies = replies;
        this.round = Round.of(shard.placement().writeLists(key(), quorum), quorum);
        this.replicaCount = Math.max(replies.replicaCount(), round.maxReplicaCount());
    }

    void start() {
        armDeadline();
        for (NodeId node : replies.upToDatePrimaries(merged)) {
            round.setState(Target.primary(node), ReplicaState.OK);
        }
        replies.stalePrimaries(merged).stream()
                .filter(round.primaries()::contains)
                .forEach(this::writeTo);
        advance();
    }

    private void writeTo(NodeId node) {
        if (!hasEnded()) {
            Target primary = Target.primary(node);
            round.setState(primary, ReplicaState.PENDING);
            writesToAll |= !shard().peers().isAvailable(node);
            if (!writesToAll) {
                schedule(shard().peers().bypassDelayNanos(node), this::hedge);
            }
            replicate(primary, new ReplicatedRecord(merged, replicaCount));
        }
    }

    private void hedge() {
        writesToAll = true;
        advance();
    }

    private void advance() {
        for (NodeId primary : round.primaries()) {
            boolean needsMoreReplicas =
                    writesToAll
                            || round.isJointQuorum()
                            || round.receivedOrPendingCount() < round.quorum().required();
            if (needsMoreReplicas && !round.wasContacted(primary)) {
                writeTo(primary);
            }
        }
        QuorumProgress progress = round.progress();
        if (progress != QuorumProgress.PENDING) {
            finishWith(progress);
        }
    }

    @Override
    protected void onReplicaResult(NodeId node, ReplicaState state) {
        tracer().recordReply(node, state);
        if (state == ReplicaState.OK) {
            replies.markRepaired(node, merged);
        }
        round.setState(node, state);
        advance();
    }

    @Override
    protected void onRingChanged() {
        endWithoutResult();
    }

    @Override
    protected void onDeadline() {
        round.markPendingTimedOut();
        finishWith(round.progress());
    }

    private void finishWith(QuorumProgress progress) {
        finish(
                progress == QuorumProgress.MET
                        ? null
                        : round.quorumNotMet(Failure.Outcome.NOTHING_DONE));
    }
}
