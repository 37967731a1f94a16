package coterie.node.admission;

import coterie.cluster.status.SlowRequest;
import java.util.function.Consumer;

/**
 * Tells the other members about the slow requests of light callers. A replica serves its peers in
 * the order of arrival, so only the node at which a flood enters can make room.
 */
final class SlowRequests {

    /** Often enough to stay in the receivers' memory. */
    private static final long USUAL_INTERVAL_NANOS = 1_000_000_000;

    private static final long DELAYED_INTERVAL_NANOS = 100_000_000;

    private final Consumer<SlowRequest> members;
    private long reportedNanos;

    SlowRequests(Consumer<SlowRequest> members, long nowNanos) {
        this.members = members;
        this.reportedNanos = nowNanos - USUAL_INTERVAL_NANOS;
    }

    /**
     * A request counts even if its time is usual, because its caller may never have seen the
     * cluster without the flood.
     */
    void add(Share caller, Share bucket, long nanos, boolean isDelayed, long nowNanos) {
        long intervalNanos = isDelayed ? DELAYED_INTERVAL_NANOS : USUAL_INTERVAL_NANOS;
        if (nowNanos - reportedNanos >= intervalNanos) {
            reportedNanos = nowNanos;
            members.accept(
                    new SlowRequest(
                            caller.name.toString(), bucket.name.toString(), nanos, isDelayed));
        }
    }
}
