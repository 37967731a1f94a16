package coterie.benchmarks.quorums;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class ParetoExponentialDelayTest {
    private static final int DRAWS = 200_000;

    @Test
    void paretoDelaysHaveExpectedMinimumAndMean() {
        long[] samples = draw(new ParetoExponentialDelay(1, 2, 4, 1));
        assertThat(LongStream.of(samples).min().orElseThrow()).isGreaterThanOrEqualTo(2_000_000);
        assertThat(LongStream.of(samples).average().orElseThrow() / 1e6)
                .isCloseTo(4 * 2 / (4 - 1.0), within(.02));
    }

    @Test
    void exponentialDelaysHaveExpectedMean() {
        long[] samples = draw(new ParetoExponentialDelay(0, 2, 4, .5));

        assertThat(LongStream.of(samples).average().orElseThrow() / 1e6).isCloseTo(2, within(.02));
    }

    private static long[] draw(ParetoExponentialDelay delay) {
        SplittableRandom random = new SplittableRandom(1);
        return LongStream.generate(() -> delay.nextNanos(random)).limit(DRAWS).toArray();
    }
}
