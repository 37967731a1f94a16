package coterie.benchmarks.growth;

import coterie.benchmarks.charts.LineChart;
import coterie.benchmarks.charts.Series;
import coterie.benchmarks.harness.Runs;
import coterie.benchmarks.load.RunResult;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Draws the growth results as one logarithmic chart for each {@link GrowthDimension}. */
final class GrowthCharts {

    private GrowthCharts() {}

    /** Returns a chart for each measured axis, keyed by the axis's label. */
    static Map<String, LineChart> of(Map<GrowthBenchmark.Case, Runs<RunResult>> costs) {
        Map<String, LineChart> charts = new LinkedHashMap<>();
        for (GrowthDimension axis : GrowthDimension.values()) {
            List<Series> series = new ArrayList<>();
            for (GrowthRequest request : GrowthRequest.values()) {
                List<coterie.benchmarks.charts.Point> points = new ArrayList<>();
                costs.forEach((growthCase, cost) -> {
                    if (growthCase.point().axis() == axis && growthCase.request() == request) {
                        points.add(
                                new coterie.benchmarks.charts.Point(
                                        growthCase.point().value(),
                                        cost.medianWithRange(RunResult::serverMicros)));
                    }
                });
                series.add(new Series(request.label(), points));
            }
            if (!series.getFirst().points().isEmpty()) {
                charts.put(axis.label(), chart(axis, series));
            }
        }
        return charts;
    }

    private static LineChart chart(GrowthDimension axis, List<Series> series) {
        return new LineChart(
                axis.title(),
                coterie.benchmarks.charts.Axis.logarithmic(axis.unit()),
                coterie.benchmarks.charts.Axis.logarithmic("CPU time of all nodes, µs"),
                series);
    }
}
