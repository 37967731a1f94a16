package coterie.replication.quorum;

import coterie.replication.api.Failure;
import coterie.replication.api.PutRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.QuorumSpec;
import coterie.replication.api.WriteOutcome;
import coterie.replication.shard.ShardContext;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.UpdateOutcome;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Moves a write to another replica if the coordinator's storage is slow or closed.
 *
 * <p>No replica receives a write before the coordinator's storage has given it a dot, so one slow
 * disk would delay the whole quorum. The write is forwarded only after the storage has confirmed
 * that it dropped the write. It therefore never gets two dots.
 */
final class WriteRedirect {

    private final Coordinator coordinator;
    private final ShardContext shard;
    private final PutRequest request;
    private final QuorumSpec quorum;
    private final Consumer<WriteOutcome> listener;

    /** Volatile because the storage writer's thread checks whether the write was withdrawn. */
    private volatile @Nullable NodeId newCoordinator;

    WriteRedirect(
            Coordinator coordinator,
            PutRequest request,
            QuorumSpec quorum,
            Consumer<WriteOutcome> listener) {
        this.coordinator = coordinator;
        this.shard = coordinator.shard();
        this.request = request;
        this.quorum = quorum;
        this.listener = listener;
    }

    /**
     * Whether the write can succeed without this replica. A delete is not redirected, because
     * without a context it also deletes the values that only this replica stores.
     */
    boolean canBypassSlowDisk(Quorum quorum) {
        return !request.action().isDelete() && quorum.required() < quorum.n();
    }

    /** Asks the local storage to drop the write, if another primary can coordinate it. */
    void withdrawLocalWrite(List<NodeId> primaries) {
        List<NodeId> reachable =
                primaries.stream()
                        .filter(node -> !node.equals(shard.self()) && shard.isResponsive(node))
                        .toList();
        newCoordinator = coordinator.peerWriteLatency().lastToAcknowledge(reachable);
        if (isWithdrawn()) {
            shard.engine().dropAbandonedUpdate(request.key());
        }
    }

    boolean isWithdrawn() {
        return newCoordinator != null;
    }

    /** Whether a write that the local storage rejected for this reason should be forwarded. */
    boolean shouldForward(UpdateOutcome.Cause cause, long remainingNanos) {
        return cause == UpdateOutcome.Cause.CLOSED
                || (cause == UpdateOutcome.Cause.EXPIRED && isWithdrawn() && remainingNanos > 0);
    }

    void forward(UpdateOutcome.Cause cause, long remainingNanos) {
        if (cause == UpdateOutcome.Cause.CLOSED) {
            coordinator.forward(request.withTimeout(remainingNanos), quorum, listener);
        } else {
            forwardTo(Objects.requireNonNull(newCoordinator), remainingNanos);
        }
    }

    /** Passes on a lower bound for the write time, to keep this shard's write times in order. */
    private void forwardTo(NodeId replica, long remainingNanos) {
        long minimumMillis =
                coordinator
                        .clock()
                        .minTimestamp(
                                shard.environment().wallMillis(), request.latestWriteMillis());
        long deadline = shard.environment().nanos() + remainingNanos;
        new ForwardOperation(
                        coordinator,
                        request.withTimeout(remainingNanos).withLatestWriteMillis(minimumMillis),
                        quorum,
                        shard.placement().readList(request.key(), quorum),
                        List.of(replica),
                        outcome -> onOutcome(outcome, deadline - shard.environment().nanos()))
                .start();
    }

    /** If the other replica did not apply the write, retries it on the local storage. */
    private void onOutcome(WriteOutcome outcome, long remainingNanos) {
        if (outcome instanceof WriteOutcome.Written(_, _, Long millis, _, _) && millis != null) {
            coordinator.clock().recordIssued(millis);
        }
        if (wasNotApplied(outcome)
                && remainingNanos > 0
                && coordinator.isPrimary(request.key(), quorum)) {
            coordinator.write(
                    request.withTimeout(remainingNanos),
                    Target.primary(shard.self()),
                    quorum,
                    false,
                    listener);
        } else {
            listener.accept(outcome);
        }
    }

    private static boolean wasNotApplied(WriteOutcome outcome) {
        return outcome instanceof Failure.StorageFull
                || outcome instanceof Failure.Overloaded
                || outcome instanceof Failure.NoLease
                || (outcome instanceof Failure.QuorumNotMet failure
                        && failure.outcome() == Failure.Outcome.NOTHING_DONE);
    }
}
