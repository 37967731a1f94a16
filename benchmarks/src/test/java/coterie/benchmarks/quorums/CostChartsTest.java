package coterie.benchmarks.quorums;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.benchmarks.charts.BarChart;
import coterie.benchmarks.charts.BarSeries;
import coterie.benchmarks.charts.Chart;
import coterie.benchmarks.charts.LineChart;
import coterie.benchmarks.charts.MeasuredValue;
import coterie.benchmarks.charts.Series;
import coterie.benchmarks.harness.Runs;
import coterie.replication.api.Quorum;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class CostChartsTest {
    private static final CostBenchmarkRunner.Section THREE_NODES = section(3, NodeCondition.QUIET);
    private static final CostBenchmarkRunner.Section FIVE_NODES = section(5, NodeCondition.QUIET);
    private static final CostBenchmarkRunner.Section ONE_NODE_DEAD = section(3, NodeCondition.DEAD);

    private final List<CostBenchmarkRunner.Section> sections =
            List.of(THREE_NODES, FIVE_NODES, ONE_NODE_DEAD);

    @Test
    void everySettingHasBarGroupAndOverlappingQuorumsAreMarked() {
        BarChart chart = barChart("throughput");

        assertThat(chart.groups())
                .hasSize(QuorumSetting.COST_TABLE_SETTINGS.size())
                .contains("3,1,1", "3,2,2\nW+R>N", "5,3,3\nW+R>N");
        assertThat(chart.bars()).extracting(BarSeries::label).containsExactly("reads", "writes");
        assertThat(chart.bars().getFirst().values()).containsOnly(new MeasuredValue(100, 80, 110));
    }

    @Test
    void conditionsChartOmitsCaseWhoseRequestsAllFailed() {
        BarChart chart = barChart("circumstances");

        assertThat(chart.groups()).containsExactly("quiet\nsync, strict", "dead\nsync, strict");
        BarSeries writes = chart.bars().getLast();
        assertThat(writes.values().getFirst().value()).isEqualTo(2);
        assertThat(writes.values().getLast().value()).isNaN();
    }

    @Test
    void singleSectionHasNoConditionsChart() {
        assertThat(new CostCharts(List.of(THREE_NODES), costs()).all())
                .containsOnlyKeys("throughput", "latency");
    }

    @Test
    void stalenessChartShowsPredictionOnlyWhenLatenciesWereMeasured() {
        double[] samples = {1};
        StalenessResult measured =
                staleness(new WarsSamples(samples, samples, samples, samples, samples));
        StalenessResult unmeasured =
                staleness(new WarsSamples(samples, samples, samples, samples, new double[0]));

        Map<String, Chart> charts = new StalenessCharts(List.of(measured), 1).all();

        assertThat(charts).containsOnlyKeys("ymmr", "ymmr-coordinated");
        assertThat(series(charts))
                .extracting(Series::label)
                .containsExactly("3,1,1 measured", "3,1,1 PBS");
        assertThat(series(charts).getFirst().points().getFirst().y().value()).isEqualTo(75);
        assertThat(series(new StalenessCharts(List.of(unmeasured), 1).all())).hasSize(1);
    }

    private static List<Series> series(Map<String, Chart> charts) {
        return ((LineChart) Objects.requireNonNull(charts.get("ymmr"))).series();
    }

    private static StalenessResult staleness(WarsSamples latencies) {
        return new StalenessResult(
                new ClusterSetup(3, LatencyProfile.YMMR, NodeCondition.QUIET, true),
                latencies,
                List.of(
                        new StalenessResult.Series(
                                new QuorumSetting(3, 1, 1),
                                List.of(
                                        new StalenessResult.Point(0, 400, 100),
                                        new StalenessResult.Point(9, 400, 0)))));
    }

    private static CostBenchmarkRunner.Section section(int nodes, NodeCondition fault) {
        return new CostBenchmarkRunner.Section(
                new ClusterSetup(nodes, LatencyProfile.NONE, fault, true), Quorum.Kind.STRICT);
    }

    private BarChart barChart(String name) {
        Map<String, Chart> charts = new CostCharts(sections, costs()).all();
        return (BarChart) Objects.requireNonNull(charts.get(name));
    }

    private Map<CostCase, Runs<RequestCost>> costs() {
        Map<CostCase, Runs<RequestCost>> costs = new HashMap<>();
        for (CostBenchmarkRunner.Section section : sections) {
            boolean fails = section.equals(ONE_NODE_DEAD);
            for (CostCase costCase : section.cases()) {
                boolean isWrite = costCase.request() == CostCase.Request.WRITE;
                costs.put(
                        costCase,
                        fails && isWrite ? new Runs<>(List.of(run(0))) : successfulRuns());
            }
        }
        return costs;
    }

    private static Runs<RequestCost> successfulRuns() {
        return new Runs<>(List.of(run(100), run(80), run(110)));
    }

    private static RequestCost run(double perSecond) {
        return new RequestCost(perSecond, perSecond == 0 ? 1 : 0, 1000, 1, 2, 3);
    }
}
