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
 * acknowledgement. There is one chart for each latency profile and each variant of the
 * Probabilistically Bounded Staleness (PBS) model.
 */
final class StalenessCharts {
    private static final double PERCENT = 100;

    private final List<StalenessResult> results;
    private final long seed;

    /**
     * @param seed the random seed of the predictions
     */
    StalenessCharts(List<StalenessResult> results, long seed) {
        this.results = List.copyOf(results);
        this.seed = seed;
    }

    /** Returns the charts, keyed by the suffixes of their file names. */
    Map<String, Chart> all() {
        Map<String, Chart> charts = new LinkedHashMap<>();
        for (StalenessResult result : results) {
            String links = result.setup().linkLatency().label().toLowerCase(Locale.ROOT);
            charts.put(links, chart(result, WarsModel.RequestRouting.REMOTE));
            charts.put(links + "-coordinated", chart(result, WarsModel.RequestRouting.COORDINATED));
        }
        return charts;
    }

    private Chart chart(StalenessResult result, WarsModel.RequestRouting model) {
        String modelName =
                model == WarsModel.RequestRouting.REMOTE ? "PBS" : "coordinator-aware PBS";
        List<Series> series = new ArrayList<>();
        for (StalenessResult.Series observed : result.series()) {
            series.add(
                    new Series(
                            observed.setting() + " measured",
                            observed.points().stream()
                                    .map(StalenessCharts::measuredPoint)
                                    .toList()));
            double[] freshnessDelays =
                    result.predictFreshnessDelays(model, observed.setting(), seed);
            if (freshnessDelays != null) {
                series.add(
                        new Series(
                                observed.setting() + " " + modelName,
                                observed.points().stream()
                                        .map(StalenessResult.Point::delayMillis)
                                        .map(delayMillis ->
                                                predictedPoint(freshnessDelays, delayMillis))
                                        .toList(),
                                true));
            }
        }
        return new LineChart(
                "Fresh reads compared with " + modelName + ": " + result.setup(),
                Axis.squareRoot("ms after the acknowledgement"),
                Axis.linear("% of reads that are fresh"),
                series);
    }

    private static Point measuredPoint(StalenessResult.Point point) {
        double[] confidence = point.confidenceInterval();
        return new Point(
                point.delayMillis(),
                new MeasuredValue(
                        PERCENT * (1 - point.staleShare()),
                        PERCENT * (1 - confidence[1]),
                        PERCENT * (1 - confidence[0])));
    }

    private static Point predictedPoint(double[] freshnessDelays, double delayMillis) {
        return new Point(
                delayMillis, PERCENT * (1 - WarsModel.staleFraction(freshnessDelays, delayMillis)));
    }
}
