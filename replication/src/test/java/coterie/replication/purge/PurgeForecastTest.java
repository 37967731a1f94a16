package coterie.replication.purge;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Deque;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PurgeForecastTest {

    private static final long HOUR_MILLIS = 3_600_000;

    /** A proof completes this often. */
    private static final long REVIEW_MILLIS = 150_000;

    /** Each row stands for many, so that scanning is never free. */
    private static final int ROWS_PER_REVIEW = 2_000;

    @ParameterizedTest
    @ValueSource(ints = {1, 4, 24})
    void purgeCostsAConstantNumberOfRowsWhateverTheRetention(int hours) {
        long retention = hours * HOUR_MILLIS;
        Deque<Long> dueTimes = new ArrayDeque<>();
        for (long due = 0; due < retention; due += REVIEW_MILLIS) {
            dueTimes.add(due);
        }
        int steadySize = dueTimes.size();
        PurgeForecast forecast = new PurgeForecast(0);
        long scanned = 0;
        long purged = 0;
        for (long now = 0; now < retention; now += REVIEW_MILLIS) {
            dueTimes.add(now + retention);
            if (forecast.isPassWorthwhile(now, true, 0)) {
                scanned += dueTimes.size();
                for (; dueTimes.getFirst() <= now; purged++) {
                    dueTimes.removeFirst();
                }
                forecast = new PurgeForecast(now);
                for (long due : dueTimes) {
                    addWaiting(forecast, due, ROWS_PER_REVIEW);
                }
            }
            assertThat(dueTimes.size() - steadySize)
                    .isLessThanOrEqualTo(1 + steadySize / PurgeForecast.ROWS_PER_PURGE);
        }
        assertThat(scanned).isLessThanOrEqualTo(purged * 2 * (PurgeForecast.ROWS_PER_PURGE + 1));
    }

    private static void addWaiting(PurgeForecast forecast, long dueMillis, int rows) {
        for (int i = 0; i < rows; i++) {
            forecast.addWaiting(dueMillis);
        }
    }

    @Test
    void growthOrAnIdleIndexEndsTheWait() {
        PurgeForecast forecast = new PurgeForecast(0);
        addWaiting(forecast, 1_000 * HOUR_MILLIS, 1_000);
        forecast.addBlocked(0);
        long idleMillis = 1_001 * PurgeForecast.IDLE_MILLIS_PER_ROW;

        assertThat(forecast.isPassWorthwhile(idleMillis - 1, true, 0.06)).isFalse();
        assertThat(forecast.isPassWorthwhile(1, true, 0.07)).isTrue();
        assertThat(forecast.isPassWorthwhile(idleMillis, true, 0)).isTrue();
        assertThat(forecast.overdueMillis(idleMillis))
                .as("one declined row is no backlog")
                .isZero();
    }

    @Test
    void blockedRowsAreOverdueButScannedAgainOnlyOnceTheyMayBeUnblocked() {
        PurgeForecast forecast = new PurgeForecast(1_000);
        for (int i = 0; i < 1_000; i++) {
            forecast.addBlocked(i);
        }

        assertThat(forecast.isPassWorthwhile(2_000, false, 0)).isFalse();
        assertThat(forecast.isPassWorthwhile(2_000, true, 0)).isTrue();
        assertThat(forecast.overdueMillis(2_000)).isEqualTo(2_000);
    }
}
