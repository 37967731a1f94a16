package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.charts.Axis;
import coterie.benchmarks.charts.AxisMarker;
import coterie.benchmarks.charts.LineChart;
import coterie.benchmarks.charts.Point;
import coterie.benchmarks.charts.Series;
import coterie.benchmarks.load.OperationStats;
import coterie.benchmarks.load.VariantSummary;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Measures latency at fixed request rates, given as fractions of the peak, up to saturation and
 * beyond.
 */
final class RateCurveExperiment {

    private static final double PERCENT = 100;
    private static final double[] PERCENTILES = {50, 99, 99.9};

    private final Testbed testbed;

    RateCurveExperiment(Testbed testbed) {
        this.testbed = testbed;
    }

    ExperimentResult measure(PeakThroughput.Calibration calibration)
            throws IOException, InterruptedException {
        PeakThroughput peak = calibration.peak();
        List<Testbed.Case> cases = new ArrayList<>();
        for (int percent : testbed.size().loadPercentages()) {
            String name = percent + " % of the peak";
            cases.add(calibration.load().atRate(name, peak.perSecond() * percent / PERCENT));
        }
        List<VariantSummary> rows = new ArrayList<>(peak.rows());
        List<VariantSummary> curve = testbed.measureInterleaved(cases);
        rows.addAll(curve);
        return new ExperimentResult(
                "curve",
                "Latency against rate: A, R=2, W=2, 1 KiB",
                List.of(
                        peak.description(),
                        Testbed.FIXED_RATE_CLIENTS
                                + " clients; if all are busy, a request is delayed, and"
                                + " fails if it is still unsent when the run ends"),
                rows,
                Optional.of(chart(curve, peak)));
    }

    private static LineChart chart(List<VariantSummary> curve, PeakThroughput peak) {
        List<Series> series = new ArrayList<>();
        for (double percent : PERCENTILES) {
            List<Point> points =
                    curve.stream()
                            .map(row ->
                                    new Point(
                                            row.offeredRate(),
                                            row.percentileMillis(
                                                    OperationStats::latencies, percent)))
                            .toList();
            series.add(
                    new Series("p" + format(percent % 1 == 0 ? "%.0f" : "%.1f", percent), points));
        }
        return new LineChart(
                "Latency against rate: 50% reads, R=2, W=2, 1 KiB",
                Axis.linear("requests per second"),
                Axis.logarithmic("latency from when the request was due, ms"),
                series,
                List.of(new AxisMarker(peak.perSecond(), "closed-loop peak")));
    }
}
