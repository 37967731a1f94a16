package coterie.benchmarks.quorums;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class StalenessResultTest {
    private static final int TRIALS = 30;

    @Test
    @Tag("long")
    @Tag("tools")
    void allTrialsAreCountedAndOverlappingQuorumsAreNeverStale() throws Exception {
        QuorumSetting partial = new QuorumSetting(3, 1, 1);
        QuorumSetting overlapping = new QuorumSetting(3, 2, 2);
        StalenessResult result =
                new StalenessExperiment(
                                new StalenessExperiment.Plan(
                                        List.of(partial, overlapping),
                                        List.of(0.0, 1.0),
                                        TRIALS,
                                        200,
                                        10,
                                        1))
                        .run(
                                new ClusterSetup(
                                        3, LatencyProfile.LNKD_DISK, NodeCondition.QUIET, true));
        assertThat(result.series())
                .extracting(StalenessResult.Series::setting)
                .containsExactly(partial, overlapping);
        assertThat(result.series())
                .flatExtracting(StalenessResult.Series::points)
                .extracting(StalenessResult.Point::reads)
                .containsOnly(TRIALS);
        assertThat(result.series().getLast().points())
                .extracting(StalenessResult.Point::staleReads)
                .containsOnly(0);
        assertThat(result.latencies().hasSamplesOfEveryKind()).isTrue();
        StringWriter out = new StringWriter();
        new StalenessTable(List.of(result), 1).markdown(new PrintWriter(out));
        assertThat(out.toString()).contains("| 3,1,1 | 30 |", "| 3,2,2 | 30 | 0.0 % (0.0–11.4) |");
    }

    @Test
    void visibilityIsFirstDelayFromWhichAllPointsAreFreshEnough() {
        StalenessResult.Series series =
                new StalenessResult.Series(
                        new QuorumSetting(3, 1, 1),
                        List.of(point(0, 500), point(1, 0), point(2, 2), point(5, 1), point(9, 0)));
        assertThat(series.visibilityMillis(.999)).isEqualTo(5);
        assertThat(series.visibilityMillis(1)).isEqualTo(9);
    }

    @Test
    void visibilityIsUnknownWhenReadsAtLongestDelayAreStale() {
        StalenessResult.Series series =
                new StalenessResult.Series(
                        new QuorumSetting(3, 1, 1), List.of(point(0, 0), point(1, 2)));
        assertThat(series.visibilityMillis(.999)).isNaN();
    }

    private static StalenessResult.Point point(double millis, int stale) {
        return new StalenessResult.Point(millis, 1000, stale);
    }
}
