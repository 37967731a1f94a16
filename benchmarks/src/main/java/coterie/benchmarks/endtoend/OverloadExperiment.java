package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.charts.Axis;
import coterie.benchmarks.charts.AxisMarker;
import coterie.benchmarks.charts.LineChart;
import coterie.benchmarks.charts.Point;
import coterie.benchmarks.charts.Series;
import coterie.benchmarks.harness.Runs;
import coterie.benchmarks.load.ConsistencySettings;
import coterie.benchmarks.load.KeyDistribution;
import coterie.benchmarks.load.OperationStats;
import coterie.benchmarks.load.RateProfile;
import coterie.benchmarks.load.RunResult;
import coterie.benchmarks.load.Variant;
import coterie.benchmarks.load.VariantSummary;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;

/**
 * Measures goodput at three times the cluster's peak rate, and how quickly the cluster recovers
 * afterwards.
 */
final class OverloadExperiment {
    private static final double NORMAL_LOAD_FACTOR = .6;
    private static final double OVERLOAD_FACTOR = 3;

    /**
     * The request timeout of clients and nodes. A later response counts as a failure. A request is
     * dropped if no client becomes idle to send it within a tenth of this time.
     */
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private static final int CLIENTS = 4096;

    /**
     * The cluster has recovered when its p99 is at most this multiple of the p99 before the
     * overload.
     */
    private static final double RECOVERED_P99_FACTOR = 2;

    private static final double PERCENT = 100;
    private static final double P99 = 99;
    private static final int STEPS = 3;

    private final Testbed testbed;
    private final KeyDistribution.Name distribution;
    private final Duration interval;

    /**
     * @param distribution uniform keys show the effect of queueing alone. With zipfian keys, the
     *     popular ones also accumulate siblings from concurrent writes.
     */
    OverloadExperiment(Testbed testbed, KeyDistribution.Name distribution) {
        this.testbed = testbed;
        this.distribution = distribution;
        Duration second = Duration.ofSeconds(1);
        Duration firstPhase = testbed.size().overloadPhases().getFirst();
        this.interval = firstPhase.compareTo(second) < 0 ? firstPhase.dividedBy(2) : second;
    }

    /**
     * Measures the peak rate for this experiment's key distribution, and then runs the overload.
     */
    ExperimentResult measure(Testbed.Case preloadedCase) throws IOException, InterruptedException {
        PeakThroughput peak = PeakThroughput.measure(testbed, preloadedCase, distribution);
        testbed.progress().println(distribution + " keys, " + peak.description());
        RateProfile profile = profile(peak.perSecond());
        Testbed.Case load = preloadedCase.with(variant(preloadedCase));
        List<VariantSummary> rows = new ArrayList<>();
        for (int run = 1; run <= testbed.size().runs(); run++) {
            testbed.progress().announceRun("overload, " + distribution, run, testbed.size().runs());
            List<OperationStats> intervalStats =
                    load.bench().runProfile(load.trial(), profile, interval);
            testbed.requireNodesAlive(load);
            for (int second = 0; second < intervalStats.size(); second++) {
                if (run == 1) {
                    RateProfile.Step step =
                            profile.steps().get(stepAt(interval.multipliedBy(second)));
                    rows.add(new VariantSummary("second " + (second + 1), step.perSecond()));
                }
                rows.get(second).add(result(second, run, intervalStats.get(second)));
            }
        }

        return new ExperimentResult(
                "overload-" + distribution,
                "Overload, %s keys: A, R=2, W=2, 1 KiB, at 60 %%, then 300 %%, then 60 %% of the peak"
                        .formatted(distribution),
                notes(rows, peak),
                rows,
                Optional.of(chart(rows, peak.perSecond())));
    }

    private RateProfile profile(double peak) {
        double[] loadFactors = {NORMAL_LOAD_FACTOR, OVERLOAD_FACTOR, NORMAL_LOAD_FACTOR};
        List<RateProfile.Step> steps = new ArrayList<>();
        for (int step = 0; step < STEPS; step++) {
            steps.add(
                    new RateProfile.Step(
                            testbed.size().overloadPhases().get(step), peak * loadFactors[step]));
        }
        return new RateProfile(steps, TIMEOUT.dividedBy(10));
    }

    private Variant variant(Testbed.Case load) {
        Variant base = load.trial().variant();
        ConsistencySettings withTimeout =
                base.quorums()
                        .with(
                                ConsistencySettings.Setting.timeoutMs,
                                Long.toString(TIMEOUT.toMillis()));
        return new Variant("overload", base.mix(), distribution, CLIENTS, 0, withTimeout);
    }

    private RunResult result(int second, int run, OperationStats stats) {
        return new RunResult(
                "second " + (second + 1),
                run,
                (double) interval.toNanos() / TimeUnit.SECONDS.toNanos(1),
                stats.withTimeout(TIMEOUT, "client timeout exceeded"),
                Double.NaN,
                Double.NaN);
    }

    /** Returns the index of the rate profile's step that is active at this time. */
    private int stepAt(Duration elapsed) {
        List<Duration> steps = testbed.size().overloadPhases();
        Duration end = steps.getFirst();
        int step = 0;
        while (step + 1 < STEPS && elapsed.compareTo(end) >= 0) {
            step++;
            end = end.plus(steps.get(step));
        }
        return step;
    }

    private List<String> notes(List<VariantSummary> rows, PeakThroughput peak) {
        List<VariantSummary> overloadedRows =
                rows.stream().filter(row -> row.offeredRate() > peak.perSecond()).toList();
        double minGoodput =
                overloadedRows.stream().mapToDouble(VariantSummary::perSecond).min().orElse(0);
        double meanGoodput =
                overloadedRows.stream().mapToDouble(VariantSummary::perSecond).average().orElse(0);
        OptionalInt recoverySeconds = secondsUntilRecovered(rows, peak.perSecond());
        return List.of(
                peak.description(),
                format(
                        "%,d clients with a timeout of %d s; goodput: requests that succeeded in time",
                        CLIENTS, TIMEOUT.toSeconds()),
                format(
                        "goodput while overloaded: minimum %.0f %%, mean %.0f %% of the peak",
                        PERCENT * minGoodput / peak.perSecond(),
                        PERCENT * meanGoodput / peak.perSecond()),
                recoverySeconds.isPresent()
                        ? format(
                                "p99 recovered to %.0f times its baseline %d s after the overload",
                                RECOVERED_P99_FACTOR, recoverySeconds.getAsInt())
                        : format(
                                "p99 did not recover to %.0f times its baseline",
                                RECOVERED_P99_FACTOR));
    }

    /**
     * Returns the seconds from the end of the overload until the p99 has recovered permanently, or
     * empty if it has not.
     */
    private static OptionalInt secondsUntilRecovered(List<VariantSummary> rows, double peak) {
        int overloadStart = indexOfFirst(rows, 0, true, peak);
        int overloadEnd = indexOfFirst(rows, overloadStart, false, peak);
        double baselineP99 = medianP99(rows.subList(0, overloadStart));
        return secondsUntilRecovered(
                baselineP99,
                rows.stream().skip(overloadEnd).mapToDouble(OverloadExperiment::p99).toArray());
    }

    /** A p99 is NaN if too few requests succeeded, which is no evidence of recovery. */
    static OptionalInt secondsUntilRecovered(double baselineP99, double... p99BySecond) {
        int recoveredFrom = p99BySecond.length;
        while (recoveredFrom > 0
                && p99BySecond[recoveredFrom - 1] <= RECOVERED_P99_FACTOR * baselineP99) {
            recoveredFrom--;
        }
        return recoveredFrom == p99BySecond.length
                ? OptionalInt.empty()
                : OptionalInt.of(recoveredFrom);
    }

    private static int indexOfFirst(
            List<VariantSummary> rows, int from, boolean overloaded, double peak) {
        int index = from;
        while (index < rows.size() && rows.get(index).offeredRate() > peak != overloaded) {
            index++;
        }
        return index;
    }

    private static double medianP99(List<VariantSummary> rows) {
        List<VariantSummary> rowsWithP99 =
                rows.stream().filter(row -> Double.isFinite(p99(row))).toList();
        return rowsWithP99.isEmpty()
                ? Double.NaN
                : new Runs<>(rowsWithP99).upperMedian(OverloadExperiment::p99);
    }

    private static double p99(VariantSummary row) {
        return row.percentileMillis(OperationStats::latencies, P99).value();
    }

    private LineChart chart(List<VariantSummary> rows, double peak) {
        List<Point> offered = new ArrayList<>();
        List<Point> goodput = new ArrayList<>();
        for (int i = 0; i < rows.size(); i++) {
            double seconds = interval.multipliedBy(i).toMillis() / 1e3;
            offered.add(new Point(seconds, rows.get(i).offeredRate()));
            goodput.add(new Point(seconds, rows.get(i).medianWithRange(RunResult::throughput)));
        }
        List<Duration> steps = testbed.size().overloadPhases();
        double overloadStart = steps.getFirst().toMillis() / 1e3;
        return new LineChart(
                "Goodput at three times the peak rate, %s keys".formatted(distribution),
                Axis.linear("seconds"),
                Axis.linear("requests per second"),
                List.of(
                        new Series("goodput", goodput),
                        new Series("offered load", offered),
                        new Series("closed-loop peak", horizontalLine(peak, goodput), false)),
                List.of(
                        new AxisMarker(overloadStart, "300 %"),
                        new AxisMarker(overloadStart + steps.get(1).toMillis() / 1e3, "60 %")));
    }

    private static List<Point> horizontalLine(double height, List<Point> points) {
        return List.of(
                new Point(points.getFirst().x(), height), new Point(points.getLast().x(), height));
    }
}
