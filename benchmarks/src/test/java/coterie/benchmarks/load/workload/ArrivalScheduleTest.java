package coterie.benchmarks.load.workload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class ArrivalScheduleTest {
    private static final long START = 5_000_000_000L;
    private static final long SECOND = 1_000_000_000L;

    @Test
    void fixedRateKeepsEvenSpacingWhenRequestsAreSentLate() {
        ArrivalSchedule arrivals = constant(4);
        assertThat(arrivals.nextNanos(START)).isEqualTo(START);
        arrivals.advance();
        assertThat(arrivals.nextNanos(START + 3 * SECOND)).isEqualTo(START + SECOND / 4);
        arrivals.advance();
        assertThat(arrivals.nextNanos(START + 3 * SECOND)).isEqualTo(START + SECOND / 2);
    }

    @Test
    void aRateDoesNotDriftOverManyRequests() {
        ArrivalSchedule arrivals = constant(3);
        for (int i = 0; i < 3 * 86_400; i++) {
            arrivals.advance();
        }
        assertThat(arrivals.nextNanos(START)).isEqualTo(START + 86_400 * SECOND);
    }

    @Test
    void unsentRequestsDueBeforeCutoffAreDropped() {
        ArrivalSchedule arrivals = constant(10);
        arrivals.advance();
        List<Long> dropped = new ArrayList<>();
        arrivals.dropOverdue(START + SECOND, dropped::add);
        arrivals.dropDueBefore(START + SECOND / 10, dropped::add);
        assertThat(dropped).isEmpty();
        arrivals.dropDueBefore(START + SECOND / 2, dropped::add);
        assertThat(dropped)
                .containsExactly(
                        START + SECOND / 10,
                        START + 2 * (SECOND / 10),
                        START + 3 * (SECOND / 10),
                        START + 4 * (SECOND / 10));
        assertThat(arrivals.nextNanos(START)).isEqualTo(START + SECOND / 2);
    }

    @Test
    void scheduleSwitchesRateWhenStepEnds() {
        ArrivalSchedule arrivals = stepped(Duration.ofHours(1));
        List<Long> dueTimes = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            dueTimes.add(arrivals.nextNanos(START) - START);
            arrivals.advance();
        }
        assertThat(dueTimes)
                .containsExactly(
                        0L,
                        SECOND / 2,
                        SECOND,
                        SECOND + SECOND / 4,
                        SECOND * 3 / 2,
                        SECOND * 7 / 4);
    }

    @Test
    void requestIsDroppedAfterMaxDelay() {
        ArrivalSchedule arrivals = stepped(Duration.ofMillis(600));
        List<Long> dropped = new ArrayList<>();
        arrivals.dropOverdue(START + SECOND, dropped::add);
        assertThat(dropped).containsExactly(START);
        assertThat(arrivals.nextNanos(START + SECOND)).isEqualTo(START + SECOND / 2);
    }

    @Test
    void closedLoopRequestIsDueImmediately() {
        assertThat(new ArrivalSchedule.ClosedLoop().nextNanos(START)).isEqualTo(START);
    }

    @Test
    void aRateMustBePositive() {
        assertThatThrownBy(() -> constant(0)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> constant(Double.NaN)).isInstanceOf(IllegalArgumentException.class);
    }

    private static ArrivalSchedule constant(double perSecond) {
        return new ArrivalSchedule.FixedRate(START, RateProfile.constant(perSecond));
    }

    /** Two requests per second for one second, and then four per second. */
    private static ArrivalSchedule stepped(Duration maxDelay) {
        RateProfile.Step first = new RateProfile.Step(Duration.ofSeconds(1), 2);
        RateProfile.Step second = new RateProfile.Step(Duration.ofSeconds(1), 4);
        return new ArrivalSchedule.FixedRate(
                START, new RateProfile(List.of(first, second), maxDelay));
    }
}
