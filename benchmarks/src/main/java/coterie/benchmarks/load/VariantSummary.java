package coterie.benchmarks.load;

import coterie.benchmarks.charts.MeasuredValue;
import coterie.benchmarks.harness.Runs;
import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.HdrHistogram.Histogram;

/** The results of all runs of one {@link Variant}. */
public final class VariantSummary extends Runs<RunResult> {
    private final String name;
    private final double offered;

    /**
     * @param offered the requests per second that were due, or 0 in a closed loop
     */
    public VariantSummary(String name, double offered) {
        this.name = name;
        this.offered = offered;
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

    public double offered() {
        return offered;
    }

    /** The median throughput. */
    public double perSecond() {
        return median(RunResult::throughput);
    }

    /** The spread of the throughput, or 0 if its median is 0. */
    public double spread() {
        return perSecond() == 0 ? 0 : spread(RunResult::throughput);
    }

    /** This variant's throughput divided by another's. */
    public double ratioTo(VariantSummary other) {
        return perSecond() / other.perSecond();
    }

    /** The median CPU time of all servers per operation; NaN unless every run measured it. */
    public double serverMicros() {
        return strictMedian(RunResult::serverMicros);
    }

    /** The same for the load generator. */
    public double generatorMicros() {
        return strictMedian(RunResult::generatorMicros);
    }

    /** The failures of all runs, by kind. */
    public Map<String, Long> failures() {
        Map<String, Long> sum = new TreeMap<>();
        for (RunResult run : results()) {
            run.tally().failures().forEach((kind, times) -> sum.merge(kind, times, Long::sum));
        }
        return sum;
    }

    /** Prints a line for each kind of failure. */
    void printFailures(String prefix, PrintWriter out) {
        failures()
                .forEach((kind, times) ->
                        out.printf(
                                Locale.ROOT,
                                "%n%sfailures of %s: %,d × %s%n",
                                prefix,
                                name,
                                times,
                                kind));
    }

    /** The number of failures in all runs. */
    public long failed() {
        return sum(run -> run.tally().failed());
    }

    /** The median share of the requests that failed. */
    public double failedShare() {
        return median(
                run -> share(run.tally().failed(), run.tally().succeeded() + run.tally().failed()));
    }

    /** The share of all reads that returned siblings. */
    public double siblingShare() {
        return share(
                sum(run -> run.tally().siblings()),
                sum(run -> run.operations(ClientOperation.Kind.READ)));
    }

    private static double share(long part, long all) {
        return all == 0 ? 0 : (double) part / all;
    }

    /**
     * A latency percentile over the runs, in milliseconds. A run lacks it if it has too few samples
     * for one to lie beyond the percentile.
     */
    public MeasuredValue millis(Function<OperationStats, Histogram> kind, double percent) {
        return reading(run -> {
            Histogram latencies = kind.apply(run.tally());
            double beyond = latencies.getTotalCount() * (100 - percent) / 100;
            return beyond < 1 ? Double.NaN : latencies.getValueAtPercentile(percent) / 1e6;
        });
    }
}
