package coterie.benchmarks.quorums;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import coterie.advice.WarsModel;
import java.util.SplittableRandom;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("ci")
class WarsModelTest {
    private static final int DRAWS = 100_000;
    private static final double[] ZERO_LATENCY = {0};

    @ParameterizedTest
    @CsvSource({"LNKD_SSD, 1.85", "YMMR, 1364"})
    void modelReproducesPublishedVisibilityFromPublishedLatencies(
            LatencyProfile links, double millis) {
        double[] writeDelays = sampleMillis(links.writeDelays());
        double[] otherDelays = sampleMillis(links.otherDelays());
        WarsSamples latencies =
                new WarsSamples(writeDelays, otherDelays, otherDelays, otherDelays, ZERO_LATENCY);
        double[] freshnessDelays =
                new WarsModel(latencies, new SplittableRandom(2))
                        .freshnessDelays(WarsModel.RequestRouting.REMOTE, 3, 1, 1, DRAWS);
        assertThat(WarsModel.quantile(freshnessDelays, .999))
                .isCloseTo(millis, within(.15 * millis));
    }

    @Test
    void quorumsThatOverlapAreNeverStale() {
        double[] writeDelays = sampleMillis(LatencyProfile.LNKD_DISK.writeDelays());
        double[] otherDelays = sampleMillis(LatencyProfile.LNKD_DISK.otherDelays());
        WarsModel model =
                new WarsModel(
                        new WarsSamples(
                                writeDelays, otherDelays, otherDelays, otherDelays, otherDelays),
                        new SplittableRandom(3));
        for (QuorumSetting setting : QuorumSetting.COST_TABLE_SETTINGS) {
            if (setting.quorumsOverlap()) {
                double[] freshnessDelays =
                        model.freshnessDelays(
                                WarsModel.RequestRouting.REMOTE,
                                setting.n(),
                                setting.r(),
                                setting.w(),
                                1000);
                assertThat(WarsModel.staleFraction(freshnessDelays, 0)).as("%s", setting).isZero();
            }
        }
    }

    @Test
    void coordinatedModelReadsLocalReplicaWithoutNetworkDelay() {
        WarsSamples latencies =
                new WarsSamples(
                        new double[] {10},
                        new double[] {5},
                        new double[] {1},
                        new double[] {1},
                        new double[] {2});
        WarsModel model = new WarsModel(latencies, new SplittableRandom(4));
        assertThat(model.freshnessDelays(WarsModel.RequestRouting.COORDINATED, 3, 1, 1, 10))
                .containsOnly(10 - 2);
        assertThat(model.freshnessDelays(WarsModel.RequestRouting.COORDINATED, 3, 1, 2, 10))
                .containsOnly(10 - 15);
        assertThat(model.freshnessDelays(WarsModel.RequestRouting.COORDINATED, 3, 2, 1, 100))
                .containsOnly(10 - 2 - 1, 2 - 2 - 1);
    }

    @Test
    void staleFractionCountsWritesNotYetVisibleAtGivenDelay() {
        double[] freshnessDelays = {-1, 0, 0, 2, 5};
        assertThat(WarsModel.staleFraction(freshnessDelays, 0)).isEqualTo(.4);
        assertThat(WarsModel.staleFraction(freshnessDelays, 2)).isEqualTo(.2);
        assertThat(WarsModel.staleFraction(freshnessDelays, 5)).isZero();
    }

    private static double[] sampleMillis(DelayDistribution delay) {
        SplittableRandom random = new SplittableRandom(1);
        return DoubleStream.generate(() -> delay.nextNanos(random) / 1e6)
                .limit(DRAWS)
                .sorted()
                .toArray();
    }
}
