package coterie.cluster.membership;

import coterie.cluster.environment.ClusterClock;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.storage.version.Value;

/**
 * The problems of a node's clocks, for operators.
 *
 * @param missing whether the node has had no cluster time since it started
 * @param stale whether its cluster time has not been renewed for several lease terms
 * @param stepSeconds the size of a jump in most members' wall clocks that cluster time has not
 *     followed yet, or 0
 * @param offsetSeconds how far the node's wall clock is from the majority's, or 0 if the offset is
 *     small
 */
public record ClockStatus(boolean missing, boolean stale, long stepSeconds, long offsetSeconds) {

    public static final ClockStatus HEALTHY = new ClockStatus(false, false, 0, 0);

    private static final int STALE_AFTER_TERMS = 3;

    public static ClockStatus of(ClusterClock clock, ClusterMetadata metadata) {
        if (clock.millis() == Value.NO_TIME) {
            return new ClockStatus(true, false, 0, 0);
        }
        double step = clock.stepMillis() / 1e3;
        double offset = clock.offsetSeconds() - step;
        return new ClockStatus(
                false,
                clock.secondsSinceLastGrant()
                        > STALE_AFTER_TERMS * metadata.lease().durationNanos() / 1e9,
                Math.round(step),
                Math.abs(offset) > ClusterClock.SMALL_STEP_MILLIS / 1e3 ? Math.round(offset) : 0);
    }
}
