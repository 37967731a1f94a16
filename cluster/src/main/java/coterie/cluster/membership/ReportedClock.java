package coterie.cluster.membership;

import coterie.cluster.environment.ClusterClock;
import coterie.cluster.environment.ClusterClock.Reading;
import coterie.cluster.environment.Environment;
import coterie.cluster.message.LeaseGrant;
import coterie.cluster.message.RingReport;

/**
 * The time that a member reports to the leader. One bad time server can make most wall clocks step
 * (jump), so a large step away from cluster time is adopted only after an hour. Until then, the
 * member's <em>steady</em> time advances as if the step had not happened.
 */
final class ReportedClock {

    static final long STEP_ADOPTION_DELAY_NANOS = 3_600_000_000_000L;

    /**
     * A clock reading that takes longer is discarded, because a process pause would look like a
     * clock step.
     */
    private static final long MAX_READING_NANOS = 100_000_000L;

    private final Environment environment;
    private final ClusterClock clusterClock;
    private Reading wallReading;
    private Reading steadyReading;
    private long steppedAtNanos;

    ReportedClock(Environment environment, ClusterClock clusterClock) {
        this.environment = environment;
        this.clusterClock = clusterClock;
        this.wallReading = new Reading(environment.wallMillis(), environment.nanos());
        this.steadyReading = wallReading;
        this.steppedAtNanos = wallReading.atNanos();
    }

    /**
     * Reads the wall clock. Must be called frequently, so that accumulated drift is not mistaken
     * for a step.
     */
    void update() {
        long beforeNanos = environment.nanos();
        Reading now = new Reading(environment.wallMillis(), environment.nanos());
        if (now.atNanos() - beforeNanos > MAX_READING_NANOS) {
            return;
        }
        if (!now.isNear(wallReading)) {
            steppedAtNanos = now.atNanos();
        }
        wallReading = now;
        // Without cluster time, there is no reason to prefer the time before the step.
        if (now.isNear(steadyReading)
                || clusterClock.steadyTime() == null
                || now.isNear(clusterClock.steadyTime())
                || now.atNanos() - steppedAtNanos >= STEP_ADOPTION_DELAY_NANOS) {
            steadyReading = now;
        }
        clusterClock.updateTrustedWallClock();
    }

    /**
     * Adopts the times in a lease grant, which are based on reports no older than {@code
     * maxAgeNanos}.
     */
    void onGrant(LeaseGrant grant, long maxAgeNanos) {
        clusterClock.onTimeGranted(grant.clusterMillis(), grant.rawClusterMillis());
        acceptStepOlderThan(maxAgeNanos);
    }

    /** Called after a survey of readings up to this age, which would show an older common step. */
    void acceptStepOlderThan(long maxAgeNanos) {
        update();
        if (environment.nanos() - steppedAtNanos > maxAgeNanos) {
            clusterClock.acceptLocalStep(wallReading);
        }
    }

    /** Whether to report to the leader now, instead of at the next lease renewal. */
    boolean needsEarlyReport() {
        return clusterClock.isGrantNeeded() || clusterClock.hasUnexplainedStep();
    }

    RingReport addTo(RingReport report) {
        long nowNanos = environment.nanos();
        return new RingReport(
                report.reportNumber(),
                report.transfers(),
                steadyReading.millisAt(nowNanos),
                wallReading.millisAt(nowNanos));
    }
}
