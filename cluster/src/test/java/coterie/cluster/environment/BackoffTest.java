package coterie.cluster.environment;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BackoffTest {

    private final Backoff backoff = new Backoff(50, 1_000);
    private final SplittableRandom random = new SplittableRandom(1);

    @Test
    void doublesUpToItsLimitAndNeverOverflows() {
        assertThat(IntStream.range(0, 6).mapToLong(backoff::maxDelayNanos))
                .containsExactly(50L, 100L, 200L, 400L, 800L, 1_000L);
        assertThat(IntStream.range(5, 200).mapToLong(backoff::maxDelayNanos)).containsOnly(1_000L);
    }

    @Test
    void spreadsPausesBetweenHalfTheCeilingAndAllOfIt() {
        assertThat(IntStream.range(0, 1_000).mapToLong(_ -> backoff.jitteredDelayNanos(1, random)))
                .allMatch(nanos -> nanos >= 50 && nanos <= 100)
                .contains(50L, 100L);
    }
}
