package coterie.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.ClusterClock;
import coterie.cluster.message.RingReport;
import coterie.cluster.message.TransferStatus;
import coterie.cluster.testkit.FakeEnvironment;
import coterie.ring.Epoch;
import coterie.storage.testkit.VirtualTime;
import org.junit.jupiter.api.Test;

class ReportedClockTest {

    private static final long STEP_MILLIS = 60_000;
    private static final long HOUR_MILLIS = ReportedClock.STEP_ADOPTION_DELAY_NANOS / 1_000_000;

    private long skewMillis;
    private final VirtualTime time = new VirtualTime();
    private final FakeEnvironment environment =
            new FakeEnvironment(time) {
                @Override
                public long wallMillis() {
                    return super.wallMillis() + skewMillis;
                }
            };
    private final ClusterClock clusterClock = new ClusterClock(environment);

    private long reportedSkew(ReportedClock clock) {
        clock.update();
        return clock.addTo(new RingReport(1, TransferStatus.idle(Epoch.FIRST))).steadyMillis()
                - time.wallMillis();
    }

    @Test
    void largeWallClockJumpIsAdoptedOnlyAfterAnHour() {
        ReportedClock clock = new ReportedClock(environment, clusterClock);
        clusterClock.onTimeGranted(time.wallMillis(), time.wallMillis());
        time.advanceMillis(2 * HOUR_MILLIS);

        skewMillis = STEP_MILLIS;
        assertThat(reportedSkew(clock)).isZero();
        time.advanceMillis(HOUR_MILLIS - 1);
        assertThat(reportedSkew(clock)).isZero();
        time.advanceMillis(1);
        assertThat(reportedSkew(clock)).isEqualTo(STEP_MILLIS);
    }

    @Test
    void wallClockJumpToClusterTimeIsAdoptedImmediately() {
        skewMillis = STEP_MILLIS;
        ReportedClock clock = new ReportedClock(environment, clusterClock);
        clusterClock.onTimeGranted(time.wallMillis(), time.wallMillis());

        skewMillis = 0;

        assertThat(reportedSkew(clock)).isZero();
    }
}
