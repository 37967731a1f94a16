package coterie.replication.membership;

import coterie.replication.shard.ClusterClock;
import coterie.replication.shard.ClusterClock.Reading;
import coterie.replication.shard.Environment;
import coterie.replication.transport.message.LeaseGrant;
import coterie.replication.transport.message.RingReport;

/**
 * A member's clock as it reports it to the leader. One bad time server can set most wall clocks, so
 * a large step away from cluster time is followed only after an hour. Until then the
 * <em>steady</em> time continues from before the step.
 */
final class ReportedClock {

    static final long DISTRUST_NANOS = 3_600_000_000_000L;

    /** A reading that took longer was interrupted by a pause, which would look like a step. */
    private static final long MAX_READING_NANOS = 100_000_000L;

    private final Environment environment;
    private final ClusterClock cluster;
    private Reading wall;
    private Reading steady;
    private long steppedAtNanos;

    ReportedClock(Environment environment, ClusterClock cluster) {
        this.environment = environment;
        this.cluster = cluster;
        this.wall = new Reading(environment.wallMillis(), environment.nanos());
        this.steady = wall;
        this.steppedAtNanos = wall.atNanos();
    }

    /** Reads the wall clock. Frequent calls keep drift from adding up to a step. */
    void update() {
        long beforeNanos = environment.nanos();
        Reading now = new Reading(environment.wallMillis(), environment.nanos());
        if (now.atNanos() - beforeNanos > MAX_READING_NANOS) {
            return;
        }
        if (!now.isNear(wall)) {
            steppedAtNanos = now.atNanos();
        }
        wall = now;
        // Without cluster time, there is no reason to prefer the time before the step.
        if (now.isNear(steady)
                || cluster.steady() == null
                || now.isNear(cluster.steady())
                || now.atNanos() - steppedAtNanos >= DISTRUST_NANOS) {
            steady = now;
        }
        cluster.followWallClock();
    }

    /** Takes the times of a grant, which rest on reports of at most this age. */
    void granted(LeaseGrant grant, long maxAgeNanos) {
        cluster.granted(grant.clusterMillis(), grant.majorityMillis());
        update();
        if (environment.nanos() - steppedAtNanos > maxAgeNanos) {
            cluster.dismissStep(wall);
        }
    }

    /** Whether the next report should not wait for the renewal of the lease. */
    boolean isUrgent() {
        return cluster.isWanted() || cluster.hasUnexplainedStep();
    }

    RingReport addTo(RingReport report) {
        long nowNanos = environment.nanos();
        return new RingReport(
                report.number(),
                report.transfers(),
                steady.millisAt(nowNanos),
                wall.millisAt(nowNanos));
    }
}
