package coterie.cluster.environment;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.testkit.FakeEnvironment;
import coterie.storage.testkit.VirtualTime;
import org.junit.jupiter.api.Test;

class BackgroundBudgetTest {

    private static final long SECOND = 1_000_000_000L;
    private static final long MILLIS = 1_000_000L;
    private static final int REQUESTS = 400;
    private static final long BASE_RATE =
            BackgroundBudget.BASE_RATE_MULTIPLIER * BackgroundBudget.NODE_FLOOR_BYTES_PER_SECOND;

    private final VirtualTime time = new VirtualTime();
    private final Environment clock = new FakeEnvironment(time);

    @Test
    void fixedRateLimitsThroughput() {
        BackgroundBudget budget = new BackgroundBudget(clock, 1_000, 1);
        long waited = 0;
        for (int i = 0; i < 100; i++) {
            long waitNanos = budget.spend(100);
            waited += waitNanos;
            time.advanceNanos(waitNanos);
        }
        assertThat(waited).isBetween(10 * SECOND - MILLIS, 10 * SECOND + MILLIS);
    }

    @Test
    void aShardThatServesOnlyItsPeersStaysBelowALowerCeiling() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        while (clock.nanos() < 60 * SECOND) {
            budget.recordPeerRequest();
            time.advanceNanos(budget.spend(1 << 20));
        }

        assertThat(budget.bytesPerSecond())
                .isEqualTo(BackgroundBudget.REPLICA_CEILING_BYTES_PER_SECOND);
    }

    @Test
    void smallWritesAreBatchedWithoutChangingTheRate() {
        BackgroundBudget budget = new BackgroundBudget(clock, 1_000, 1);
        int waits = 0;
        for (int i = 0; i < 10_000; i++) {
            long waitNanos = budget.spendOnWrite(1);
            waits += waitNanos > 0 ? 1 : 0;
            time.advanceNanos(waitNanos);
        }
        assertThat(waits).isBetween(495, 505);
        assertThat(clock.nanos())
                .isBetween(10 * SECOND, 10 * SECOND + BackgroundBudget.MIN_WAIT_NANOS);
    }

    @Test
    void unusedBudgetAccumulatesForAtMostOneSecond() {
        BackgroundBudget budget = new BackgroundBudget(clock, 1_000, 1);
        time.advanceNanos(60 * SECOND);
        assertThat(budget.spend(1_000)).isZero();
        assertThat(budget.spend(500)).isEqualTo(SECOND / 2);
    }

    @Test
    void chargeLargerThanTheBucketIsAcceptedAsDebt() {
        BackgroundBudget budget = new BackgroundBudget(clock, 1_000, 1);
        assertThat(budget.spend(10_000)).isEqualTo(10 * SECOND);
        time.advanceNanos(10 * SECOND);
        assertThat(budget.spend(0)).isZero();
    }

    @Test
    void spendWithMaxWaitCapsItsOwnDebtButKeepsEarlierDebt() {
        BackgroundBudget budget = new BackgroundBudget(clock, 1_000, 1);
        assertThat(budget.spendWithMaxWait(1_000, 4 * SECOND)).isEqualTo(SECOND);
        assertThat(budget.spendWithMaxWait(9_000, 4 * SECOND)).isEqualTo(4 * SECOND);
        assertThat(budget.spend(6_000)).isEqualTo(10 * SECOND);
        assertThat(budget.spendWithMaxWait(1_000, 4 * SECOND)).isEqualTo(4 * SECOND);
        assertThat(budget.spend(0)).isEqualTo(10 * SECOND);
    }

    @Test
    void rateGrowsWhileWorkWaitsAndClientLatencyIsStable() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        simulateSecond(budget, 2 * MILLIS);
        for (int i = 0; i < 10; i++) {
            simulateSecondAtFullBudget(budget, 2 * MILLIS);
        }
        assertThat(budget.bytesPerSecond()).isGreaterThan(8 * BASE_RATE);
    }

    @Test
    void rateDoesNotGrowWithoutBackgroundWork() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        for (int i = 0; i < 10; i++) {
            simulateSecond(budget, 2 * MILLIS);
        }
        assertThat(budget.bytesPerSecond()).isEqualTo(BASE_RATE);
    }

    @Test
    void rateIsHalvedDownToTheFloorWhileClientLatencyIsHigh() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        simulateSecond(budget, 2 * MILLIS);
        simulateSecondAtFullBudget(budget, 2 * MILLIS);
        long rateBefore = budget.bytesPerSecond();

        simulateSecondAtFullBudget(budget, 20 * MILLIS);
        assertThat(budget.bytesPerSecond()).isEqualTo(rateBefore / 2);

        for (int i = 0; i < 3; i++) {
            simulateSecondAtFullBudget(budget, 200 * MILLIS);
        }
        assertThat(budget.bytesPerSecond()).isEqualTo(BackgroundBudget.NODE_FLOOR_BYTES_PER_SECOND);
    }

    @Test
    void latencyBaselineRisesOnlySlowlyDuringABacklog() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        simulateSecond(budget, 2 * MILLIS);
        for (int i = 0; i < 60; i++) {
            budget.spendOnWrite(budget.bytesPerSecond() * 9 / 10);
            simulateSecond(budget, 20 * MILLIS);
            assertThat(budget.bytesPerSecond()).isEqualTo(BASE_RATE);
        }

        // A lasting change in client load must not slow a long transfer permanently.
        for (int i = 0; i < 300; i++) {
            budget.spendOnWrite(budget.bytesPerSecond() * 9 / 10);
            simulateSecond(budget, 20 * MILLIS);
        }
        assertThat(budget.bytesPerSecond()).isGreaterThan(8 * BASE_RATE);
    }

    @Test
    void risingMedianLatencyLowersTheRateEvenIfTailLatencyIsUnchanged() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        for (long median : new long[] {2 * MILLIS, 40 * MILLIS}) {
            for (int i = 0; i < REQUESTS / 20; i++) {
                budget.recordClientLatency(100 * MILLIS);
            }
            simulateSecondAtFullBudget(budget, median);
        }
        assertThat(budget.bytesPerSecond()).isLessThan(BASE_RATE);
    }

    @Test
    void hintsAreSentFasterThanTheShardCoordinatesWrites() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        simulateSecond(budget, 2 * MILLIS);
        int coordinated = 5_000;
        int sent = 0;
        for (int second = 0; second < 20; second++) {
            for (int i = 0; i < coordinated; i++) {
                budget.recordCoordinatedWrite(1_024);
                budget.recordClientWrite(1_024);
                budget.recordClientLatency(900 * MILLIS);
            }
            for (long end = time.nanos() + SECOND; time.nanos() < end; sent++) {
                time.advanceNanos(budget.spendOnHint(1_024));
            }
        }
        assertThat(sent).isBetween(22 * coordinated, 26 * coordinated);
    }

    @Test
    void tooFewLatencySamplesDoNotLowerTheRate() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        simulateSecond(budget, 2 * MILLIS);
        budget.spend(BASE_RATE);
        simulateSecond(budget, 900 * MILLIS, 1);
        assertThat(budget.bytesPerSecond()).isGreaterThan(BASE_RATE);
    }

    @Test
    void backlogRepairOutpacesClientWritesDespiteHighLatency() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        simulateSecond(budget, 2 * MILLIS);
        int writesPerSecond = 5_000;
        int delivered = 0;
        for (int second = 0; second < 20; second++) {
            for (int i = 0; i < writesPerSecond; i++) {
                budget.recordClientWrite(1_024);
                budget.recordClientLatency(900 * MILLIS);
            }
            for (long end = time.nanos() + SECOND; time.nanos() < end; delivered++) {
                time.advanceNanos(budget.spendOnWrite(1_024));
            }
        }
        assertThat(budget.isShardBusy()).isTrue();
        assertThat(delivered).isBetween(22 * writesPerSecond, 26 * writesPerSecond);
    }

    @Test
    void rateIsAtTheCeilingUntilClientRequestsArrive() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        simulateSecond(budget, 0, 0);
        assertThat(budget.bytesPerSecond()).isEqualTo(BackgroundBudget.CEILING_BYTES_PER_SECOND);

        simulateSecond(budget, 2 * MILLIS);
        assertThat(budget.bytesPerSecond()).isEqualTo(BASE_RATE);
    }

    @Test
    void writeOverheadIsChargedOnlyWithAnAdaptiveRate() {
        BackgroundBudget fixed = new BackgroundBudget(clock, 1_000, 1);
        assertThat(fixed.spendOnWrite(500)).isEqualTo(fixed.spend(0)).isEqualTo(SECOND / 2);
        BackgroundBudget adaptive = new BackgroundBudget(clock, 0, 1);
        long writes = adaptive.bytesPerSecond() / BackgroundBudget.WRITE_OVERHEAD_BYTES + 1;
        long waitNanos = 0;
        for (int i = 0; i < writes; i++) {
            waitNanos = adaptive.spendOnWrite(0);
        }
        assertThat(waitNanos).isBetween(SECOND - SECOND / 100, SECOND + SECOND / 100);
    }

    @Test
    void transfersUseSmallPagesOnlyWhileClientsKeepTheShardBusy() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        simulateSecond(budget, 2 * MILLIS, BackgroundBudget.BUSY_REQUESTS_PER_SECOND);
        assertThat(budget.maxTransferPageBytes(false)).isEqualTo(128 << 10);
        assertThat(budget.maxTransferPageBytes(true)).isGreaterThan(1 << 20);
        simulateSecond(budget, 2 * MILLIS, 10);
        assertThat(budget.maxTransferPageBytes(false)).isGreaterThan(1 << 20);
    }

    @Test
    void aFixedRateKeepsLargeTransferPagesUnderLoad() {
        BackgroundBudget budget = new BackgroundBudget(clock, 100 << 20, 1);
        simulateSecond(budget, 2 * MILLIS, BackgroundBudget.BUSY_REQUESTS_PER_SECOND);
        assertThat(budget.maxTransferPageBytes(false)).isGreaterThan(1 << 20);
    }

    @Test
    void rateNeverExceedsTheCeiling() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        simulateSecond(budget, 2 * MILLIS);
        for (int i = 0; i < 100; i++) {
            simulateSecondAtFullBudget(budget, 2 * MILLIS);
        }
        assertThat(budget.bytesPerSecond()).isEqualTo(BackgroundBudget.CEILING_BYTES_PER_SECOND);
    }

    private void simulateSecondAtFullBudget(BackgroundBudget budget, long latencyNanos) {
        budget.spend(budget.bytesPerSecond());
        simulateSecond(budget, latencyNanos);
    }

    /** Simulates one second of requests with this latency, and a few slower ones. */
    private void simulateSecond(BackgroundBudget budget, long latencyNanos) {
        simulateSecond(budget, latencyNanos, REQUESTS);
    }

    private void simulateSecond(BackgroundBudget budget, long latencyNanos, int requests) {
        for (int i = 0; i < requests; i++) {
            budget.recordClientLatency(i % 200 == 0 ? 2 * latencyNanos : latencyNanos);
        }
        time.advanceNanos(SECOND);
        budget.spend(0);
    }
}
