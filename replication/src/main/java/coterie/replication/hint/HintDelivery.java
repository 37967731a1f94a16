package coterie.replication.hint;

import coterie.cluster.environment.Backoff;
import coterie.cluster.shard.ShardContext;
import coterie.ring.NodeId;
import coterie.storage.HintBacklog;
import java.util.Map;
import java.util.TreeMap;

/**
 * Delivers one shard's hints to their targets (DeCandia et al., "Dynamo", SOSP 2007, §4.6).
 *
 * <p>It checks for reachable targets every second, and immediately when a peer returns. It waits
 * for nothing else, not even for a node to be idle. At most one {@link HintSession} runs per
 * target.
 */
public final class HintDelivery {

    static final long POLL_INTERVAL_NANOS = 1_000_000_000L;

    private static final Backoff RETRY_BACKOFF = new Backoff(POLL_INTERVAL_NANOS, 30_000_000_000L);

    private final ShardContext shard;
    private final Map<NodeId, RetryState> retryStateByTarget = new TreeMap<>();

    public HintDelivery(ShardContext shard) {
        this.shard = shard;
    }

    private final class RetryState {
        private boolean inProgress;
        private int failures;
        private long notBeforeNanos = shard.environment().nanos();

        void reset() {
            failures = 0;
            notBeforeNanos = shard.environment().nanos();
        }
    }

    /** Checks for deliverable hints now, and then periodically. */
    public void start() {
        startDueSessions();
        shard.environment().scheduleAligned(POLL_INTERVAL_NANOS, this::start);
    }

    /** Resets the peer's backoff, and retries immediately. */
    public void onPeerReachable(NodeId peer) {
        RetryState retryState = retryStateByTarget.get(peer);
        if (retryState != null) {
            retryState.reset();
        }
        startDueSessions();
    }

    /** Resets all backoffs, because undeliverable hints may now belong to other replicas. */
    public void onRingChanged() {
        retryStateByTarget.values().forEach(RetryState::reset);
        startDueSessions();
    }

    /**
     * Whether the target's hints must be processed even if it is unreachable, because it has left
     * the cluster or this node is leaving.
     */
    private boolean needsRerouting(NodeId target) {
        return !shard.rings().topology().hasMember(target) || shard.placement().isHandingOver();
    }

    private void startDueSessions() {
        for (HintBacklog count : shard.engine().hintBacklogs()) {
            RetryState retryState =
                    retryStateByTarget.computeIfAbsent(count.target(), _ -> new RetryState());
            boolean isResponsive = shard.isResponsive(count.target());
            boolean due = shard.environment().nanos() - retryState.notBeforeNanos >= 0;
            boolean needsRerouting = needsRerouting(count.target());
            if (!retryState.inProgress
                    && due
                    && (isResponsive
                            || needsRerouting
                            || isTooOld(count.oldestCreatedAtMillis()))) {
                retryState.inProgress = true;
                new HintSession(
                                shard,
                                count.target(),
                                isResponsive,
                                succeeded -> onSessionEnded(retryState, succeeded))
                        .start();
            }
        }
    }

    private boolean isTooOld(long sinceMillis) {
        return shard.environment().wallMillis() - sinceMillis
                > shard.settings().hints().maxAgeMillis();
    }

    private void onSessionEnded(RetryState retryState, boolean succeeded) {
        retryState.inProgress = false;
        if (succeeded) {
            retryState.reset();
        } else {
            retryState.notBeforeNanos =
                    shard.environment().nanos()
                            + RETRY_BACKOFF.maxDelayNanos(retryState.failures++);
        }
    }
}
