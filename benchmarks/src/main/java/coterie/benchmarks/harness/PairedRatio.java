package coterie.benchmarks.harness;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.charts.MeasuredValue;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/** Compares two cases within each round, which cancels a drift in the machine's speed. */
public final class PairedRatio {
    /** Fewer rounds say nothing about the spread. */
    public static final int MIN_ROUNDS = 3;

    private PairedRatio() {}

    /**
     * Returns the median ratio with its range, and says if that range includes 1. Both lists have
     * one result for each round.
     */
    public static <R> String describe(
            List<R> results, List<R> baseline, ToDoubleFunction<R> metric) {
        List<Double> ratios =
                IntStream.range(0, results.size())
                        .mapToObj(round ->
                                metric.applyAsDouble(results.get(round))
                                        / metric.applyAsDouble(baseline.get(round)))
                        .toList();
        if (ratios.isEmpty() || !ratios.stream().allMatch(Double::isFinite)) {
            return "–";
        }
        MeasuredValue ratio = new Runs<>(ratios).medianWithRange(Double::doubleValue);
        if (ratios.size() < MIN_ROUNDS) {
            return format("%.2f× (too few rounds)", ratio.value());
        }
        return ratio.low() <= 1 && ratio.high() >= 1
                ? format("within the spread (%.2f–%.2f)", ratio.low(), ratio.high())
                : format("%.2f× (%.2f–%.2f)", ratio.value(), ratio.low(), ratio.high());
    }

    /**
     * Returns the geometric mean of the ratios, with two standard errors. The rounds of one run
     * share their processes, so the error is at least that between the runs.
     */
    public static <R> String describeWithError(
            List<R> results, List<R> baseline, ToDoubleFunction<R> metric, int roundsPerRun) {
        double[] rounds =
                IntStream.range(0, results.size())
                        .mapToDouble(round ->
                                Math.log(
                                        metric.applyAsDouble(results.get(round))
                                                / metric.applyAsDouble(baseline.get(round))))
                        .toArray();
        double[] runs =
                IntStream.range(0, rounds.length / roundsPerRun)
                        .mapToDouble(run ->
                                mean(
                                        Arrays.copyOfRange(
                                                rounds,
                                                run * roundsPerRun,
                                                (run + 1) * roundsPerRun)))
                        .toArray();
        double ratio = Math.exp(mean(rounds));
        double error = 2 * ratio * Math.max(standardError(rounds), standardError(runs));
        return Double.isFinite(error) ? format("%.3f ± %.3f", ratio, error) : "–";
    }

    private static double mean(double[] values) {
        return Arrays.stream(values).average().orElse(Double.NaN);
    }

    private static double standardError(double[] values) {
        double mean = mean(values);
        double squares = Arrays.stream(values).map(value -> (value - mean) * (value - mean)).sum();
        return values.length < 2 ? 0 : Math.sqrt(squares / (values.length - 1) / values.length);
    }
}
