package coterie.replication.quorum;

import coterie.replication.api.Failure;
import coterie.replication.api.PutRequest;
import coterie.replication.api.QuorumSpec;
import coterie.replication.api.WriteOutcome;
import coterie.replication.shard.ShardContext;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.UpdateOutcome;
import java.util.List;
import java.util.function.Consumer;

/**
 * Moves a write to another replica if the coordinator's storage is slow or closed.
 *
 * <p>No replica receives a write before the coordinator's storage has given it a dot, so one slow
 * disk would delay the whole quorum. The write is forwarded, or returned to the node that forwarded
 * it, only after the storage has confirmed that it dropped the write. It therefore never gets two
 * dots.
 */
final class WriteRedirect {

    /** How often a write that had nowhere better to go looks again. */
    static final long RECHECK_NANOS = 100_000_000L;

    private final Coordinator coordinator;
    private final LateStoragePolicy policy;
    private final ShardContext shard;
    private final PutRequest request;
    private final QuorumSpec quorum;
    private final Consumer<WriteOutcome> listener;

    /** Volatile because the storage writer's thread checks whether the write was withdrawn. */
    private volatile boolean isWithdrawn;

    WriteRedirect(
            Coordinator coordinator,
            PutRequest request,
            QuorumSpec quorum,
            LateStoragePolicy policy,
            Consumer<WriteOutcome> listener) {
        this.policy = policy;
        this.coordinator = coordinator;
        this.shard = coordinator.shard();
        this.request = request;
        this.quorum = quorum;
        this.listener = listener;
    }

    long slowThresholdNanos() {
        return Math.max(
                policy.refuseAfterNanos(), coordinator.peerWriteLatency().slowThresholdNanos());
    }

    /**
     * Forwards a write that the local storage has not seen, if another primary can coordinate it.
     */
    boolean tryForwardNow() {
        boolean canForward = !otherCoordinators().isEmpty();
        if (canForward) {
            forwardToOthers(request.timeoutNanos());
        }
        return canForward;
    }

    /**
     * Asks the local storage to drop the write, if another primary can coordinate it sooner.
     *
     * @param canDoWithoutSelf whether the other primaries suffice for the quorum
     */
    boolean tryWithdraw(boolean canDoWithoutSelf) {
        isWithdrawn =
                (canDoWithoutSelf || shard.healthOf(shard.self()).isDiskFault())
                        && !otherCoordinators().isEmpty();
        if (isWithdrawn) {
            shard.engine().dropAbandonedUpdate(request.key());
        }
        return isWithdrawn;
    }

    private List<NodeId> otherCoordinators() {
        return shard.placement().readList(request.key(), quorum).primaries().stream()
                .filter(node -> !node.equals(shard.self()) && shard.canCoordinate(node))
                .sorted(coordinator.peerWriteLatency().latestAckFirst())
                .toList();
    }

    boolean isWithdrawn() {
        return isWithdrawn;
    }

    /** Whether a write that the local storage rejected for this reason should be forwarded. */
    boolean shouldForward(UpdateOutcome.Cause cause, long remainingNanos) {
        return (cause == UpdateOutcome.Cause.CLOSED && policy.mayForward())
                || (cause == UpdateOutcome.Cause.EXPIRED && isWithdrawn() && remainingNanos > 0);
    }

    void forward(UpdateOutcome.Cause cause, long remainingNanos) {
        if (!policy.mayForward()) {
            listener.accept(LateStoragePolicy.REFUSED);
        } else if (cause == UpdateOutcome.Cause.CLOSED) {
            coordinator.forward(request.withTimeout(remainingNanos), quorum, listener);
        } else {
            forwardToOthers(remainingNanos);
        }
    }

    /** Passes on a lower bound for the write time, to keep this shard's write times in order. */
    private void forwardToOthers(long remainingNanos) {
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
                        otherCoordinators(),
                        outcome -> onOutcome(outcome, deadline - shard.environment().nanos()))
                .start();
    }

    /** If no other replica applied the write, retries it on the local storage. */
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
                    LateStoragePolicy.WAIT,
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
