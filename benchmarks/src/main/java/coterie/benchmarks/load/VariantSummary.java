package coterie.benchmarks.load;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.charts.MeasuredValue;
import coterie.benchmarks.harness.PairedRatio;
import coterie.benchmarks.harness.Runs;
import coterie.benchmarks.load.workload.ClientOperation;
import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.HdrHistogram.Histogram;

/** The results of all runs of one {@code Variant}. */
public final class VariantSummary extends Runs<RunResult> {
    private final String name;
    private final double offeredRate;

    /**
     * @param offeredRate the requests per second that were due, or 0 in a closed loop
     */
    public VariantSummary(String name, double offeredRate) {
        this.name = name;
        this.offeredRate = offeredRate;
    }

    /** One summary for each variant, in the order in which they first ran. */
    public static List<VariantSummary> of(List<RunResult> results) {
        Map<String, VariantSummary> byVariant = new LinkedHashMap<>();
        for (RunResult result : results) {
            byVariant
                    .computeIfAbsent(result.variant(), name -> new VariantSummary(name, 0))
                    .add(result);
        }
        return List.copyOf(byVariant.values());
    }

    public String name() {
        return name;
    }

    public double offeredRate() {
        return offeredRate;
    }

    /** The median throughput. */
    public double perSecond() {
        return median(RunResult::throughput);
    }

    /** The spread of the throughput; NaN for a single run. */
    public double spread() {
        return results().size() < 2 ? Double.NaN : relativeRange();
    }

    /** The relative range of the throughput, or 0 if its median is 0. */
    public double relativeRange() {
        return perSecond() == 0 ? 0 : relativeRange(RunResult::throughput);
    }

    /** This variant's throughput divided by another's. */
    public double ratioTo(VariantSummary other) {
        return perSecond() / other.perSecond();
    }

    /** Describes this variant's throughput and CPU time, divided by another's in each round. */
    public String pairedRatiosTo(VariantSummary baseline) {
        return format(
                "paired rounds, %s ÷ %s: throughput %s, CPU time %s",
                name,
                baseline.name(),
                PairedRatio.describe(results(), baseline.results(), RunResult::throughput),
                PairedRatio.describe(results(), baseline.results(), RunResult::serverMicros));
    }

    /** The median CPU time of all servers per operation; NaN unless every run measured it. */
    public double serverMicros() {
        return medianIfAllMeasured(RunResult::serverMicros);
    }

    /**
     * The median CPU time of the load generator per operation; NaN unless every run measured it.
     */
    public double generatorMicros() {
        return medianIfAllMeasured(RunResult::generatorMicros);
    }

    /** The failures of all runs, by kind. */
    public Map<String, Long> failures() {
        Map<String, Long> sum = new TreeMap<>();
        for (RunResult run : results()) {
            run.stats().failures().forEach((kind, count) -> sum.merge(kind, count, Long::sum));
        }
        return sum;
    }

    /** Prints a line for each kind of failure. */
    void printFailures(String prefix, PrintWriter out) {
        failures()
                .forEach((kind, count) ->
                        out.printf(
                                Locale.ROOT,
                                "%n%sfailures of %s: %,d × %s%n",
                                prefix,
                                name,
                                count,
                                kind));
    }

    /** The number of failures in all runs. */
    public long failureCount() {
        return sum(run -> run.stats().failed());
    }

    /** The median share of the requests that failed. */
    public double failedShare() {
        return median(
                run -> share(run.stats().failed(), run.stats().succeeded() + run.stats().failed()));
    }

    /** The share of all reads that returned siblings. */
    public double siblingShare() {
        return share(
                sum(run -> run.stats().readsWithSiblings()),
                sum(run -> run.operations(ClientOperation.Kind.READ)));
    }

    private static double share(long part, long total) {
        return total == 0 ? 0 : (double) part / total;
    }

    /**
     * A latency percentile over the runs, in milliseconds. A run contributes NaN if it has too few
     * samples for that percentile.
     */
    public MeasuredValue percentileMillis(
            Function<OperationStats, Histogram> histogramOf, double percent) {
        return medianWithRange(run -> {
            Histogram latencies = histogramOf.apply(run.stats());
            double samplesAbove = latencies.getTotalCount() * (100 - percent) / 100;
            return samplesAbove < 1 ? Double.NaN : latencies.getValueAtPercentile(percent) / 1e6;
        });
    }
}
