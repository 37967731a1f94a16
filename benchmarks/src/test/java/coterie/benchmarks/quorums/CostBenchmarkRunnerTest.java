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
    void everyRequestOfAPartHasItsPrice() throws RunnerException {
        CostBenchmarkRunner.Extent moment =
                new CostBenchmarkRunner.Extent(
                        1, 2, 1, Duration.ofMillis(10), Duration.ofMillis(1), Duration.ZERO);
        CostBenchmarkRunner.Part part =
                new CostBenchmarkRunner.Part(
                        new ClusterSetup(3, LatencyProfile.LNKD_SSD, NodeCondition.SLOW, true),
                        Quorum.Kind.STRICT);
        Map<CostCase, Runs<RequestCost>> prices =
                new CostBenchmarkRunner(
                                moment, new ProgressPrinter(new PrintWriter(new StringWriter())))
                        .measure(List.of(part));
        assertThat(prices).containsOnlyKeys(part.cases()).hasSize(14);
        assertThat(prices.values())
                .allSatisfy(price -> {
                    assertThat(price.median(RequestCost::perSecond)).isPositive();
                    assertThat(price.median(RequestCost::failedShare)).isZero();
                });
        new CostTable(List.of(part), prices).markdown(new PrintWriter(out));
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
        CostBenchmarkRunner.Part five =
                new CostBenchmarkRunner.Part(
                        new ClusterSetup(5, LatencyProfile.NONE, NodeCondition.QUIET, true),
                        Quorum.Kind.STRICT);
        assertThat(five.cases()).extracting(CostCase::need).containsOnly(new QuorumSize(5, 3));
    }

    @Test
    void aFigureIsTheMedianOfItsRunsWithTheirSpread() {
        Runs<RequestCost> price =
                new Runs<>(List.of(run(100, 3), run(80, 5), run(110, Double.NaN)));
        assertThat(price.median(RequestCost::perSecond)).isEqualTo(100);
        assertThat(price.spread(RequestCost::perSecond)).isEqualTo(.3);
        assertThat(price.strictMedian(RequestCost::p999)).isNaN();
    }

    @Test
    void whatNeverSucceededHasNoPrice() {
        CostBenchmarkRunner.Part part =
                new CostBenchmarkRunner.Part(
                        new ClusterSetup(5, LatencyProfile.NONE, NodeCondition.DEAD, true),
                        Quorum.Kind.STRICT);
        Runs<RequestCost> price = new Runs<>(List.of(new RequestCost(0, 1, 10, 1, 1, 1)));
        Map<CostCase, Runs<RequestCost>> prices = Map.of(part.cases().getFirst(), price);
        new CostTable(List.of(part), prices).markdown(new PrintWriter(out));
        assertThat(out.toString()).contains("| 5,3,3 | yes | 0 | | | all |");
    }

    private static RequestCost run(double perSecond, double p999) {
        return new RequestCost(perSecond, 0, 1000, 1, 2, p999);
    }
}
