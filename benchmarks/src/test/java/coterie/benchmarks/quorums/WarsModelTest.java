package coterie.benchmarks.quorums;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import coterie.advice.WarsModel;
import java.util.SplittableRandom;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WarsModelTest {
    private static final int DRAWS = 100_000;
    private static final double[] AT_ONCE = {0};

    @ParameterizedTest
    @CsvSource({"LNKD_SSD, 1.85", "YMMR, 1364"})
    void drawnFromThePapersFitsItPredictsThePapersVisibility(LatencyProfile links, double millis) {
        double[] writes = draws(links.writes());
        double[] others = draws(links.others());
        WarsSamples times = new WarsSamples(writes, others, others, others, AT_ONCE);
        double[] freshFrom =
                new WarsModel(times, new SplittableRandom(2))
                        .freshFrom(WarsModel.Model.REMOTE, 3, 1, 1, DRAWS);
        assertThat(WarsModel.quantile(freshFrom, .999)).isCloseTo(millis, within(.15 * millis));
    }

    @Test
    void quorumsThatOverlapAreNeverStale() {
        double[] writes = draws(LatencyProfile.LNKD_DISK.writes());
        double[] others = draws(LatencyProfile.LNKD_DISK.others());
        WarsModel wars =
                new WarsModel(
                        new WarsSamples(writes, others, others, others, others),
                        new SplittableRandom(3));
        for (QuorumSetting choice : QuorumSetting.LISTED) {
            if (choice.overlaps()) {
                double[] freshFrom =
                        wars.freshFrom(
                                WarsModel.Model.REMOTE, choice.n(), choice.r(), choice.w(), 1000);
                assertThat(WarsModel.staleShare(freshFrom, 0)).as("%s", choice).isZero();
            }
        }
    }

    @Test
    void aReaderThatAsksItselfWaitsForItsOwnCopyAlone() {
        WarsSamples times =
                new WarsSamples(
                        new double[] {10},
                        new double[] {5},
                        new double[] {1},
                        new double[] {1},
                        new double[] {2});
        WarsModel wars = new WarsModel(times, new SplittableRandom(4));
        assertThat(wars.freshFrom(WarsModel.Model.COORDINATED, 3, 1, 1, 10)).containsOnly(10 - 2);
        assertThat(wars.freshFrom(WarsModel.Model.COORDINATED, 3, 1, 2, 10)).containsOnly(10 - 15);
        assertThat(wars.freshFrom(WarsModel.Model.COORDINATED, 3, 2, 1, 100))
                .containsOnly(10 - 2 - 1, 2 - 2 - 1);
    }

    @Test
    void theShareOfStaleReadsCountsThoseThatWouldHaveHadToBeginLater() {
        double[] freshFrom = {-1, 0, 0, 2, 5};
        assertThat(WarsModel.staleShare(freshFrom, 0)).isEqualTo(.4);
        assertThat(WarsModel.staleShare(freshFrom, 2)).isEqualTo(.2);
        assertThat(WarsModel.staleShare(freshFrom, 5)).isZero();
    }

    private static double[] draws(DelayDistribution delay) {
        SplittableRandom random = new SplittableRandom(1);
        return DoubleStream.generate(() -> delay.nanos(random) / 1e6)
                .limit(DRAWS)
                .sorted()
                .toArray();
    }
}
