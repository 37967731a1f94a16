package coterie.replication.membership;

import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.shard.ClusterClock;
import coterie.storage.version.Value;

/**
 * The problems of a node's clocks, for operators.
 *
 * @param missing whether it has had no cluster time since it started
 * @param stale whether its cluster time has not been renewed for several lease terms
 * @param stepSeconds how far most wall clocks have stepped without being followed yet, or 0
 * @param offsetSeconds how far its wall clock is from most others, or 0 if that is little
 */
public record ClockStatus(boolean missing, boolean stale, long stepSeconds, long offsetSeconds) {

    public static final ClockStatus HEALTHY = new ClockStatus(false, false, 0, 0);

    private static final int STALE_AFTER_TERMS = 3;

    public static ClockStatus of(ClusterClock clock, ClusterMetadata metadata) {
        if (clock.millis() == Value.NO_TIME) {
            return new ClockStatus(metadata.supports(ClusterVersion.V0_3), false, 0, 0);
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
