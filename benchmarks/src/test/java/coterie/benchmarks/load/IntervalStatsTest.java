package coterie.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class IntervalStatsTest {
    private static final MeasurementWindow WINDOW = new MeasurementWindow(100, 125);

    @Test
    void eachIntervalIsCountedSeparately() {
        IntervalStats stats = new IntervalStats(WINDOW, 10, true);
        Objects.requireNonNull(stats.at(100)).recordFailure("a");
        Objects.requireNonNull(stats.at(109)).recordFailure("a");
        Objects.requireNonNull(stats.at(110)).recordFailure("b");
        Objects.requireNonNull(stats.at(124)).recordFailure("c");
        assertThat(stats.intervals())
                .extracting(OperationStats::failed)
                .containsExactly(2L, 1L, 1L);
    }

    @Test
    void operationScheduledOutsideWindowIsNotCounted() {
        IntervalStats stats = IntervalStats.singleInterval(WINDOW, true);
        assertThat(stats.at(99)).isNull();
        assertThat(stats.at(125)).isNull();
        assertThat(stats.intervals()).hasSize(1).contains(stats.at(124));
    }

    @Test
    void statsOfThreadsAreSummedPerInterval() {
        IntervalStats sum = new IntervalStats(WINDOW, 10, true);
        for (int thread = 0; thread < 3; thread++) {
            IntervalStats threadStats = new IntervalStats(WINDOW, 10, true);
            Objects.requireNonNull(threadStats.at(115)).recordFailure("a");
            sum.add(threadStats);
        }
        assertThat(sum.intervals()).extracting(OperationStats::failed).containsExactly(0L, 3L, 0L);
    }
}
