package coterie.benchmarks.quorums;

import coterie.advice.WarsModel;
import coterie.benchmarks.charts.Axis;
import coterie.benchmarks.charts.Chart;
import coterie.benchmarks.charts.LineChart;
import coterie.benchmarks.charts.MeasuredValue;
import coterie.benchmarks.charts.Point;
import coterie.benchmarks.charts.Series;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Draws the measured and predicted fraction of fresh reads against the time since the write's
 * acknowledgement. There is one chart for each latency profile and model.
 */
final class StalenessCharts {
    private static final double PERCENT = 100;

    private final List<StalenessResult> results;
    private final long seed;

    /**
     * @param seed of the predictions
     */
    StalenessCharts(List<StalenessResult> results, long seed) {
        this.results = List.copyOf(results);
        this.seed = seed;
    }

    /** By the names that their files end in. */
    Map<String, Chart> all() {
        Map<String, Chart> charts = new LinkedHashMap<>();
        for (StalenessResult result : results) {
            String links = result.shape().links().label().toLowerCase(Locale.ROOT);
            charts.put(links, chart(result, WarsModel.Model.REMOTE));
            charts.put(links + "-coordinated", chart(result, WarsModel.Model.COORDINATED));
        }
        return charts;
    }

    private Chart chart(StalenessResult result, WarsModel.Model model) {
        String predicted = model == WarsModel.Model.REMOTE ? "PBS" : "PBS, told who coordinates";
        List<Series> series = new ArrayList<>();
        for (StalenessResult.Series one : result.series()) {
            series.add(
                    new Series(
                            one.choice() + " measured",
                            one.points().stream().map(StalenessCharts::measured).toList()));
            double[] freshFrom = result.predicted(model, one.choice(), seed);
            if (freshFrom != null) {
                series.add(
                        new Series(
                                one.choice() + " " + predicted,
                                one.points().stream()
                                        .map(StalenessResult.Point::laterMillis)
                                        .map(later -> predicted(freshFrom, later))
                                        .toList(),
                                true));
            }
        }
        return new LineChart(
                "Fresh reads, and " + predicted + ": " + result.shape(),
                Axis.squareRoot("ms after the acknowledgement"),
                Axis.linear("% of reads that are fresh"),
                series);
    }

    private static Point measured(StalenessResult.Point point) {
        double[] confidence = point.confidence();
        return new Point(
                point.laterMillis(),
                new MeasuredValue(
                        PERCENT * (1 - point.staleShare()),
                        PERCENT * (1 - confidence[1]),
                        PERCENT * (1 - confidence[0])));
    }

    private static Point predicted(double[] freshFrom, double laterMillis) {
        return new Point(laterMillis, PERCENT * (1 - WarsModel.staleShare(freshFrom, laterMillis)));
    }
}
