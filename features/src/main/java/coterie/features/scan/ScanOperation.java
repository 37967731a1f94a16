package coterie.features.scan;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.shard.Operation;
import coterie.cluster.shard.PeerMonitor;
import coterie.cluster.shard.ShardContext;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The base class of listings and range reads. It holds their time limits, probes the replicas that
 * have not replied, and decides when to stop waiting for one.
 *
 * <p>A healthy scan can be slow, but a node that is only busy with one responds to a probe. A
 * replica is <em>stalled</em> if it misses a probe, or if {@link PeerMonitor} finds it
 * unresponsive.
 */
abstract class ScanOperation<T> extends Operation<T> {

    private static final int MIN_CHECKS_PER_WAIT = 3;

    private final long maxWaitNanos;
    private final long stalledWaitNanos;
    private final long startNanos;

    /**
     * @param maxWaitNanos how long to wait for replicas that the scan can succeed without
     */
    ScanOperation(ShardContext shard, long timeoutNanos, long maxWaitNanos, Consumer<T> listener) {
        super(shard, timeoutNanos, listener);
        this.maxWaitNanos = maxWaitNanos;
        this.stalledWaitNanos = Math.min(maxWaitNanos, timeoutNanos / 3);
        this.startNanos = shard.environment().nanos();
    }

    final void checkPeriodically(Runnable checkReplicas) {
        long intervalNanos = Math.ceilDiv(stalledWaitNanos, MIN_CHECKS_PER_WAIT);
        schedule(
                Math.clamp(intervalNanos, 1, PeerMonitor.PROBE_INTERVAL_NANOS),
                () -> {
                    checkReplicas.run();
                    checkPeriodically(checkReplicas);
                });
    }

    /**
     * @param tryLeave is told whether the replica is stalled, and returns whether the wait is over.
     *     If it is not, it is called again after a probe.
     */
    final void checkReplica(NodeId node, PartitionId partition, Predicate<Boolean> tryLeave) {
        if (!tryLeave.test(!shard().isResponsive(node))) {
            Consumer<ReplicaState> onProbed =
                    state -> {
                        boolean hasMissedProbe = state == ReplicaState.TIMEOUT;
                        boolean _ = tryLeave.test(hasMissedProbe || !shard().isResponsive(node));
                    };
            shard().peers().probe(node, partition, onProbed);
        }
    }

    /** Whether to stop waiting for a replica that the scan can succeed without. */
    final boolean mayLeave(NodeId node, boolean isStalled, boolean wouldBePartial) {
        return !shard().isResponsive(node)
                || (isStalled && !wouldBePartial)
                || shard().environment().nanos() - startNanos
                        >= (isStalled ? stalledWaitNanos : maxWaitNanos);
    }
}
