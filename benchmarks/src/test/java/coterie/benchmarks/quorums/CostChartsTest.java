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
import org.junit.jupiter.api.Test;

class CostChartsTest {
    private static final CostBenchmarkRunner.Part USUAL = part(3, NodeCondition.QUIET);
    private static final CostBenchmarkRunner.Part FIVE = part(5, NodeCondition.QUIET);
    private static final CostBenchmarkRunner.Part DEAD = part(3, NodeCondition.DEAD);

    private final List<CostBenchmarkRunner.Part> parts = List.of(USUAL, FIVE, DEAD);

    @Test
    void everySettingHasItsGroupAndThoseThatOverlapAreMarked() {
        BarChart chart = bars("throughput");

        assertThat(chart.groups())
                .hasSize(QuorumSetting.LISTED.size())
                .contains("3,1,1", "3,2,2\nW+R>N", "5,3,3\nW+R>N");
        assertThat(chart.bars()).extracting(BarSeries::label).containsExactly("reads", "writes");
        assertThat(chart.bars().getFirst().readings())
                .containsOnly(new MeasuredValue(100, 80, 110));
    }

    @Test
    void circumstancesAreComparedForOneSettingAndWhatAllFailedIsLeftOut() {
        BarChart chart = bars("circumstances");

        assertThat(chart.groups()).containsExactly("quiet\nsync, strict", "dead\nsync, strict");
        BarSeries writes = chart.bars().getLast();
        assertThat(writes.readings().getFirst().value()).isEqualTo(2);
        assertThat(writes.readings().getLast().value()).isNaN();
    }

    @Test
    void thereIsNothingToCompareInOnePart() {
        assertThat(new CostCharts(List.of(USUAL), prices()).all())
                .containsOnlyKeys("throughput", "latency");
    }

    @Test
    void freshnessIsShownBesideEachModelWhereTimesWereMeasured() {
        double[] one = {1};
        StalenessResult measured = staleness(new WarsSamples(one, one, one, one, one));
        StalenessResult unmeasured = staleness(new WarsSamples(one, one, one, one, new double[0]));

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

    private static StalenessResult staleness(WarsSamples times) {
        return new StalenessResult(
                new ClusterSetup(3, LatencyProfile.YMMR, NodeCondition.QUIET, true),
                times,
                List.of(
                        new StalenessResult.Series(
                                new QuorumSetting(3, 1, 1),
                                List.of(
                                        new StalenessResult.Point(0, 400, 100),
                                        new StalenessResult.Point(9, 400, 0)))));
    }

    private static CostBenchmarkRunner.Part part(int nodes, NodeCondition fault) {
        return new CostBenchmarkRunner.Part(
                new ClusterSetup(nodes, LatencyProfile.NONE, fault, true), Quorum.Kind.STRICT);
    }

    private BarChart bars(String name) {
        Map<String, Chart> charts = new CostCharts(parts, prices()).all();
        return (BarChart) Objects.requireNonNull(charts.get(name));
    }

    private Map<CostCase, Runs<RequestCost>> prices() {
        Map<CostCase, Runs<RequestCost>> prices = new HashMap<>();
        for (CostBenchmarkRunner.Part part : parts) {
            boolean fails = part.equals(DEAD);
            for (CostCase one : part.cases()) {
                boolean isWrite = one.request() == CostCase.Request.WRITE;
                prices.put(one, fails && isWrite ? new Runs<>(List.of(run(0))) : price());
            }
        }
        return prices;
    }

    private static Runs<RequestCost> price() {
        return new Runs<>(List.of(run(100), run(80), run(110)));
    }

    private static RequestCost run(double perSecond) {
        return new RequestCost(perSecond, perSecond == 0 ? 1 : 0, 1000, 1, 2, 3);
    }
}
