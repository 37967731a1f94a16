package coterie.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SupervisorTest {

    @Test
    void restartsBecomeRareUntilTheFaultStaysAway() {
        assertThat(
                        Stream.iterate(
                                        Duration.ZERO,
                                        last ->
                                                Supervisor.nextRestartInterval(
                                                        last, last.plusSeconds(2)))
                                .limit(8))
                .map(Duration::toSeconds)
                .containsExactly(0L, 5L, 20L, 80L, 320L, 1_280L, 3_600L, 3_600L);
        assertThat(Supervisor.nextRestartInterval(Duration.ofHours(1), Duration.ofHours(3)))
                .hasSeconds(5);
    }

    @Test
    void aRecoveryIsRetriedWithBoundedPauses() {
        assertThat(LongStream.range(1, 200).filter(ShardWatcher::isAttemptDue))
                .containsExactly(1L, 2L, 4L, 8L, 16L, 32L, 64L, 128L, 192L);
    }
}
