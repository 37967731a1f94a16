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
        long[] samples = draw(new ParetoExponentialDelay(1, 2, 4, 1, 0));
        assertThat(LongStream.of(samples).min().orElseThrow()).isGreaterThanOrEqualTo(2_000_000);
        assertThat(LongStream.of(samples).average().orElseThrow() / 1e6)
                .isCloseTo(4 * 2 / (4 - 1.0), within(.02));
    }

    @Test
    void exponentialDelaysAreShiftedByConstant() {
        long[] samples = draw(new ParetoExponentialDelay(0, 2, 4, .5, 75));
        assertThat(LongStream.of(samples).min().orElseThrow()).isGreaterThanOrEqualTo(75_000_000);
        assertThat(LongStream.of(samples).average().orElseThrow() / 1e6)
                .isCloseTo(75 + 2, within(.02));
    }

    @Test
    void latencyProfileIsFoundByLabel() {
        for (LatencyProfile profile : LatencyProfile.values()) {
            assertThat(LatencyProfile.fromLabel(profile.label())).isEqualTo(profile);
        }
        assertThat(LatencyProfile.fromLabel("lnkd-ssd")).isEqualTo(LatencyProfile.LNKD_SSD);
    }

    private static long[] draw(DelayDistribution delay) {
        SplittableRandom random = new SplittableRandom(1);
        return LongStream.generate(() -> delay.nextNanos(random)).limit(DRAWS).toArray();
    }
}
