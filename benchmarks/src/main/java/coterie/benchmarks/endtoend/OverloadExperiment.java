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
     * How long a client waits, and lets a node take. What is answered later came in vain; what
     * cannot be sent within the tenth of it, for want of an idle client, is given up.
     */
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private static final int CLIENTS = 4096;

    /** The p99 is back where it is at most so many times what it was before. */
    private static final double RECOVERED_P99_FACTOR = 2;

    private static final double PERCENT = 100;
    private static final double P99 = 99;
    private static final int STEPS = 3;

    private final Testbed testbed;
    private final KeyDistribution.Name distribution;
    private final Duration interval;

    /**
     * @param distribution uniform keys show what queues do; of zipfian ones the most popular have
     *     many writes in progress at once, none of which covers another, so that they grow siblings
     *     as well
     */
    OverloadExperiment(Testbed testbed, KeyDistribution.Name distribution) {
        this.testbed = testbed;
        this.distribution = distribution;
        Duration second = Duration.ofSeconds(1);
        Duration firstPhase = testbed.size().overloadPhases().getFirst();
        this.interval = firstPhase.compareTo(second) < 0 ? firstPhase.dividedBy(2) : second;
    }

    /**
     * @param preloadedCase whose own peak does not matter: the one of keys drawn in the same way is
     *     found first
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
                stats.withTimeout(TIMEOUT, "later than the client's patience"),
                Double.NaN,
                Double.NaN);
    }

    /** Which step of the load goes on so long after the beginning. */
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
                        "goodput while overloaded, of the peak: least of a second %.0f %%, mean %.0f %%",
                        PERCENT * minGoodput / peak.perSecond(),
                        PERCENT * meanGoodput / peak.perSecond()),
                recoverySeconds.isPresent()
                        ? format(
                                "p99 at most %.0f times what it was before: from %d s after the overload on",
                                RECOVERED_P99_FACTOR, recoverySeconds.getAsInt())
                        : format(
                                "p99 was not back at %.0f times what it was before until the end",
                                RECOVERED_P99_FACTOR));
    }

    /** The whole seconds after the overload until the p99 is back and stays so. */
    private static OptionalInt secondsUntilRecovered(List<VariantSummary> rows, double peak) {
        int overloadStart = indexOfFirst(rows, 0, true, peak);
        int overloadEnd = indexOfFirst(rows, overloadStart, false, peak);
        double baselineP99 = medianP99(rows.subList(0, overloadStart));
        int recoveredFrom = rows.size();
        while (recoveredFrom > overloadEnd
                && !(p99(rows.get(recoveredFrom - 1)) > RECOVERED_P99_FACTOR * baselineP99)) {
            recoveredFrom--;
        }
        return recoveredFrom == rows.size()
                ? OptionalInt.empty()
                : OptionalInt.of(recoveredFrom - overloadEnd);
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
                "Goodput while three times as much is asked for as the cluster bears, %s keys"
                        .formatted(distribution),
                Axis.linear("seconds"),
                Axis.linear("requests a second"),
                List.of(
                        new Series("goodput", goodput),
                        new Series("asked for", offered),
                        new Series("peak of a closed loop", horizontalLine(peak, goodput), false)),
                List.of(
                        new AxisMarker(overloadStart, "300 %"),
                        new AxisMarker(overloadStart + steps.get(1).toMillis() / 1e3, "60 %")));
    }

    private static List<Point> horizontalLine(double height, List<Point> points) {
        return List.of(
                new Point(points.getFirst().x(), height), new Point(points.getLast().x(), height));
    }
}
