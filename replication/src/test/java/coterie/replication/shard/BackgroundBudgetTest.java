package coterie.replication.shard;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.testkit.FakeEnvironment;
import coterie.storage.testkit.VirtualTime;
import org.junit.jupiter.api.Test;

class BackgroundBudgetTest {

    private static final long SECOND = 1_000_000_000L;
    private static final long MILLIS = 1_000_000L;
    private static final int REQUESTS = 400;
    private static final long USUAL =
            BackgroundBudget.USUAL_FLOORS * BackgroundBudget.NODE_FLOOR_BYTES_PER_SECOND;

    private final VirtualTime time = new VirtualTime();
    private final Environment clock = new FakeEnvironment(time);

    @Test
    void aFixedRateIsKept() {
        BackgroundBudget budget = new BackgroundBudget(clock, 1_000, 1);
        long waited = 0;
        for (int i = 0; i < 100; i++) {
            long wait = budget.spend(100);
            waited += wait;
            time.advance(wait);
        }
        assertThat(waited).isBetween(10 * SECOND - MILLIS, 10 * SECOND + MILLIS);
    }

    @Test
    void aShardThatServesOnlyItsPeersStaysBelowALowerCeiling() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        while (clock.nanos() < 60 * SECOND) {
            budget.servedPeer();
            time.advance(budget.spend(1 << 20));
        }

        assertThat(budget.bytesPerSecond())
                .isEqualTo(BackgroundBudget.REPLICA_CEILING_BYTES_PER_SECOND);
    }

    @Test
    void smallWritesGoInBurstsAtTheSameRate() {
        BackgroundBudget budget = new BackgroundBudget(clock, 1_000, 1);
        int waits = 0;
        for (int i = 0; i < 10_000; i++) {
            long wait = budget.spendOnWrite(1);
            waits += wait > 0 ? 1 : 0;
            time.advance(wait);
        }
        assertThat(waits).isBetween(495, 505);
        assertThat(clock.nanos())
                .isBetween(10 * SECOND, 10 * SECOND + BackgroundBudget.MIN_WAIT_NANOS);
    }

    @Test
    void whatIsNotSpentIsSavedForASecondAtMost() {
        BackgroundBudget budget = new BackgroundBudget(clock, 1_000, 1);
        time.advance(60 * SECOND);
        assertThat(budget.spend(1_000)).isZero();
        assertThat(budget.spend(500)).isEqualTo(SECOND / 2);
    }

    @Test
    void noPieceOfWorkIsTooLarge() {
        BackgroundBudget budget = new BackgroundBudget(clock, 1_000, 1);
        assertThat(budget.spend(10_000)).isEqualTo(10 * SECOND);
        time.advance(10 * SECOND);
        assertThat(budget.spend(0)).isZero();
    }

    @Test
    void whatIsWaitedForMakesNoDebtBeyondTheWaitAndForgivesNoOther() {
        BackgroundBudget budget = new BackgroundBudget(clock, 1_000, 1);
        assertThat(budget.spendWithin(1_000, 4 * SECOND)).isEqualTo(SECOND);
        assertThat(budget.spendWithin(9_000, 4 * SECOND)).isEqualTo(4 * SECOND);
        assertThat(budget.spend(6_000)).isEqualTo(10 * SECOND);
        assertThat(budget.spendWithin(1_000, 4 * SECOND)).isEqualTo(4 * SECOND);
        assertThat(budget.spend(0)).isEqualTo(10 * SECOND);
    }

    @Test
    void growsWhileWorkWaitsAndClientsFeelNothing() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        second(budget, 2 * MILLIS);
        for (int i = 0; i < 10; i++) {
            busySecond(budget, 2 * MILLIS);
        }
        assertThat(budget.bytesPerSecond()).isGreaterThan(8 * USUAL);
    }

    @Test
    void doesNotGrowWithoutWork() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        for (int i = 0; i < 10; i++) {
            second(budget, 2 * MILLIS);
        }
        assertThat(budget.bytesPerSecond()).isEqualTo(USUAL);
    }

    @Test
    void isHalvedEachSecondThatClientsFeelItAndNeverFallsBelowItsFloor() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        second(budget, 2 * MILLIS);
        busySecond(budget, 2 * MILLIS);
        long calm = budget.bytesPerSecond();

        busySecond(budget, 20 * MILLIS);
        assertThat(budget.bytesPerSecond()).isEqualTo(calm / 2);

        for (int i = 0; i < 3; i++) {
            busySecond(budget, 200 * MILLIS);
        }
        assertThat(budget.bytesPerSecond()).isEqualTo(BackgroundBudget.NODE_FLOOR_BYTES_PER_SECOND);
    }

    @Test
    void latencyThatABacklogCausesDoesNotSoonCountAsNormal() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        second(budget, 2 * MILLIS);
        for (int i = 0; i < 60; i++) {
            budget.spendOnWrite(budget.bytesPerSecond() * 9 / 10);
            second(budget, 20 * MILLIS);
            assertThat(budget.bytesPerSecond()).isEqualTo(USUAL);
        }

        // A lasting change in the clients' load must not slow a long transfer for good.
        for (int i = 0; i < 300; i++) {
            budget.spendOnWrite(budget.bytesPerSecond() * 9 / 10);
            second(budget, 20 * MILLIS);
        }
        assertThat(budget.bytesPerSecond()).isGreaterThan(8 * USUAL);
    }

    @Test
    void aLongTailDoesNotHideARisingMedian() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        for (long median : new long[] {2 * MILLIS, 40 * MILLIS}) {
            for (int i = 0; i < REQUESTS / 20; i++) {
                budget.requestTook(100 * MILLIS);
            }
            busySecond(budget, median);
        }
        assertThat(budget.bytesPerSecond()).isLessThan(USUAL);
    }

    @Test
    void hintsAreSentFasterThanTheShardCoordinatesWrites() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        second(budget, 2 * MILLIS);
        int coordinated = 5_000;
        int sent = 0;
        for (int second = 0; second < 20; second++) {
            for (int i = 0; i < coordinated; i++) {
                budget.coordinatedWrite(1_024);
                budget.clientWrote(1_024);
                budget.requestTook(900 * MILLIS);
            }
            for (long end = time.nanos() + SECOND; time.nanos() < end; sent++) {
                time.advance(budget.spendOnHint(1_024));
            }
        }
        assertThat(sent).isBetween(22 * coordinated, 26 * coordinated);
    }

    @Test
    void aFewRequestsSayNothing() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        second(budget, 2 * MILLIS);
        budget.spend(USUAL);
        second(budget, 900 * MILLIS, 1);
        assertThat(budget.bytesPerSecond()).isGreaterThan(USUAL);
    }

    @Test
    void aBacklogIsWorkedOffFasterThanClientsWriteHoweverSlowTheyAre() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        second(budget, 2 * MILLIS);
        int writesPerSecond = 5_000;
        int delivered = 0;
        for (int second = 0; second < 20; second++) {
            for (int i = 0; i < writesPerSecond; i++) {
                budget.clientWrote(1_024);
                budget.requestTook(900 * MILLIS);
            }
            for (long end = time.nanos() + SECOND; time.nanos() < end; delivered++) {
                time.advance(budget.spendOnWrite(1_024));
            }
        }
        assertThat(budget.isBusy()).isTrue();
        assertThat(delivered).isBetween(22 * writesPerSecond, 26 * writesPerSecond);
    }

    @Test
    void isAtItsCeilingUntilClientsCome() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        second(budget, 0, 0);
        assertThat(budget.bytesPerSecond()).isEqualTo(BackgroundBudget.CEILING_BYTES_PER_SECOND);

        second(budget, 2 * MILLIS);
        assertThat(budget.bytesPerSecond()).isEqualTo(USUAL);
    }

    @Test
    void aWriteCostsMoreThanItsBytesUnlessTheRateWasFixedInBytes() {
        BackgroundBudget fixed = new BackgroundBudget(clock, 1_000, 1);
        assertThat(fixed.spendOnWrite(500)).isEqualTo(fixed.spend(0)).isEqualTo(SECOND / 2);
        BackgroundBudget free = new BackgroundBudget(clock, 0, 1);
        long writes = free.bytesPerSecond() / BackgroundBudget.WRITE_BYTES + 1;
        long wait = 0;
        for (int i = 0; i < writes; i++) {
            wait = free.spendOnWrite(0);
        }
        assertThat(wait).isBetween(SECOND - SECOND / 100, SECOND + SECOND / 100);
    }

    @Test
    void transfersUseSmallPagesOnlyWhileClientsKeepTheShardBusy() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        second(budget, 2 * MILLIS, BackgroundBudget.BUSY_REQUESTS_PER_SECOND);
        assertThat(budget.transferPageBytes()).isEqualTo(128 << 10);
        second(budget, 2 * MILLIS, 10);
        assertThat(budget.transferPageBytes()).isGreaterThan(1 << 20);
    }

    @Test
    void aFixedRateKeepsLargeTransferPagesUnderLoad() {
        BackgroundBudget budget = new BackgroundBudget(clock, 100 << 20, 1);
        second(budget, 2 * MILLIS, BackgroundBudget.BUSY_REQUESTS_PER_SECOND);
        assertThat(budget.transferPageBytes()).isGreaterThan(1 << 20);
    }

    @Test
    void neverRisesAboveItsCeiling() {
        BackgroundBudget budget = new BackgroundBudget(clock, 0, 1);
        second(budget, 2 * MILLIS);
        for (int i = 0; i < 100; i++) {
            busySecond(budget, 2 * MILLIS);
        }
        assertThat(budget.bytesPerSecond()).isEqualTo(BackgroundBudget.CEILING_BYTES_PER_SECOND);
    }

    /** A second in which background work uses the whole budget. */
    private void busySecond(BackgroundBudget budget, long nanos) {
        budget.spend(budget.bytesPerSecond());
        second(budget, nanos);
    }

    /** A second in which requests take so long, with a few that are slower. */
    private void second(BackgroundBudget budget, long nanos) {
        second(budget, nanos, REQUESTS);
    }

    private void second(BackgroundBudget budget, long nanos, int requests) {
        for (int i = 0; i < requests; i++) {
            budget.requestTook(i % 200 == 0 ? 2 * nanos : nanos);
        }
        time.advance(SECOND);
        budget.spend(0);
    }
}
