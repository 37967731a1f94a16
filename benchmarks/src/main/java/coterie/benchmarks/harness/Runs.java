package coterie.benchmarks.harness;

import coterie.benchmarks.charts.MeasuredValue;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;

/**
 * The results of repeated runs of one case, with the median and spread of any metric. A metric that
 * a run could not measure is NaN, and sorts last. Statistics need at least one run.
 *
 * @param <R> the result of one run
 */
public class Runs<R> {
    private final List<R> results;

    public Runs() {
        this(List.of());
    }

    public Runs(List<R> results) {
        this.results = new ArrayList<>(results);
    }

    public void add(R result) {
        results.add(result);
    }

    public List<R> results() {
        return Collections.unmodifiableList(results);
    }

    /** The median; NaN if at least half of the runs lack the metric. */
    public double median(ToDoubleFunction<R> metric) {
        double[] sorted = sorted(metric);
        int half = sorted.length / 2;
        return sorted.length % 2 == 1 ? sorted[half] : (sorted[half - 1] + sorted[half]) / 2;
    }

    /** The median; NaN if any run lacks the metric. */
    public double medianIfAllMeasured(ToDoubleFunction<R> metric) {
        return Double.isNaN(max(metric)) ? Double.NaN : median(metric);
    }

    public double min(ToDoubleFunction<R> metric) {
        return sorted(metric)[0];
    }

    public double max(ToDoubleFunction<R> metric) {
        return sorted(metric)[results.size() - 1];
    }

    /** The range as a fraction of the median. Scripts that read CSV or JSON expect this number. */
    public double relativeRange(ToDoubleFunction<R> metric) {
        return (max(metric) - min(metric)) / median(metric);
    }

    public long sum(ToLongFunction<R> count) {
        return results.stream().mapToLong(count).sum();
    }

    public MeasuredValue medianWithRange(ToDoubleFunction<R> metric) {
        return new MeasuredValue(median(metric), min(metric), max(metric));
    }

    private double[] sorted(ToDoubleFunction<R> metric) {
        return results.stream().mapToDouble(metric).sorted().toArray();
    }
}
