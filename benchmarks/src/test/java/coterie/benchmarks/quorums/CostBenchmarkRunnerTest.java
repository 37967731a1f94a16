package coterie.benchmarks.quorums;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.benchmarks.harness.ProgressPrinter;
import coterie.benchmarks.harness.Runs;
import coterie.replication.api.Quorum;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.openjdk.jmh.runner.RunnerException;

@Tag("ci")
class CostBenchmarkRunnerTest {
    private final StringWriter out = new StringWriter();

    @Test
    @Tag("long")
    @Tag("tools")
    void everyCaseOfSectionIsMeasured() throws RunnerException {
        CostBenchmarkRunner.RunSettings briefRun =
                new CostBenchmarkRunner.RunSettings(
                        1, 2, 1, Duration.ofMillis(10), Duration.ofMillis(1), Duration.ZERO);
        CostBenchmarkRunner.Section section =
                new CostBenchmarkRunner.Section(
                        new ClusterSetup(3, LatencyProfile.LNKD_SSD, NodeCondition.SLOW, true),
                        Quorum.Kind.STRICT);
        Map<CostCase, Runs<RequestCost>> costs =
                new CostBenchmarkRunner(
                                briefRun, new ProgressPrinter(new PrintWriter(new StringWriter())))
                        .measure(List.of(section));
        assertThat(costs).containsOnlyKeys(section.cases()).hasSize(14);
        assertThat(costs.values())
                .allSatisfy(cost -> {
                    assertThat(cost.median(RequestCost::perSecond)).isPositive();
                    assertThat(cost.median(RequestCost::failedShare)).isZero();
                });
        new CostTable(List.of(section), costs).markdown(new PrintWriter(out));
        assertThat(out.toString())
                .contains("**3 nodes, links LNKD-SSD, slow, sync, strict**")
                .contains(
                        "| 3,2,2 | yes |",
                        "| 3,1,2 | no |",
                        "| session | yes |",
                        "| strong | yes |",
                        "| transaction | yes |")
                .doesNotContain("5,3,3");
    }

    @Test
    void aSettingOfFiveReplicasIsMeasuredWithFiveNodes() {
        CostBenchmarkRunner.Section section =
                new CostBenchmarkRunner.Section(
                        new ClusterSetup(5, LatencyProfile.NONE, NodeCondition.QUIET, true),
                        Quorum.Kind.STRICT);
        assertThat(section.cases())
                .extracting(CostCase::quorumSize)
                .containsOnly(new QuorumSize(5, 3));
    }

    @Test
    void runsReportMedianAndSpread() {
        Runs<RequestCost> cost = new Runs<>(List.of(run(100, 3), run(80, 5), run(110, Double.NaN)));
        assertThat(cost.median(RequestCost::perSecond)).isEqualTo(100);
        assertThat(cost.spread(RequestCost::perSecond)).isEqualTo(.3);
        assertThat(cost.medianIfAllMeasured(RequestCost::p999)).isNaN();
    }

    @Test
    void tableOmitsLatencyWhenAllRequestsFailed() {
        CostBenchmarkRunner.Section section =
                new CostBenchmarkRunner.Section(
                        new ClusterSetup(5, LatencyProfile.NONE, NodeCondition.DEAD, true),
                        Quorum.Kind.STRICT);
        Runs<RequestCost> cost = new Runs<>(List.of(new RequestCost(0, 1, 10, 1, 1, 1)));
        Map<CostCase, Runs<RequestCost>> costs = Map.of(section.cases().getFirst(), cost);
        new CostTable(List.of(section), costs).markdown(new PrintWriter(out));
        assertThat(out.toString()).contains("| 5,3,3 | yes | 0 | | | all |");
    }

    private static RequestCost run(double perSecond, double p999) {
        return new RequestCost(perSecond, 0, 1000, 1, 2, p999);
    }
}
