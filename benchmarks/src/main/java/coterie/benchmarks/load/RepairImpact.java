package coterie.benchmarks.load;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.charts.MeasuredValue;
import coterie.benchmarks.harness.ResultTable;
import coterie.benchmarks.harness.Runs;
import java.io.PrintWriter;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/**
 * The results of load runs during repair, each between two baseline runs without repair.
 *
 * @param runs in execution order, with baseline runs at both ends and between any two others
 */
record RepairImpact(List<Run> runs) {

    /** A run and the repair work observed during it. */
    record Run(RepairWork work, RunResult result, RepairDriver.RepairActivity activity) {}

    private Runs<Run> runsOf(RepairWork work) {
        return new Runs<>(runs.stream().filter(run -> run.work() == work).toList());
    }

    /**
     * Divides a metric of each repair run by the mean of the baseline runs before and after it. A
     * baseline run ({@code QUIET}) is divided by the previous baseline run instead, which shows the
     * measurement noise.
     */
    MeasuredValue ratioToBaseline(RepairWork work, ToDoubleFunction<RunResult> metric) {
        Runs<Double> ratios = new Runs<>();
        if (work == RepairWork.QUIET) {
            List<Run> baseline = runsOf(work).results();
            for (int i = 1; i < baseline.size(); i++) {
                ratios.add(value(baseline.get(i), metric) / value(baseline.get(i - 1), metric));
            }
        } else {
            IntStream.range(0, runs.size())
                    .filter(i -> runs.get(i).work() == work)
                    .forEach(i -> {
                        double baseline =
                                (value(runs.get(i - 1), metric) + value(runs.get(i + 1), metric))
                                        / 2;
                        ratios.add(value(runs.get(i), metric) / baseline);
                    });
        }
        return ratios.medianWithRange(Double::doubleValue);
    }

    private static double value(Run run, ToDoubleFunction<RunResult> metric) {
        return metric.applyAsDouble(run.result());
    }

    /**
     * Prints the medians and ratios of each kind of repair to {@code out}, and failed requests to
     * {@code err}.
     */
    void print(PrintWriter out, PrintWriter err) {
        List<RepairWork> repairKinds = runs.stream().map(Run::work).distinct().sorted().toList();
        ResultTable<RepairWork> table =
                new ResultTable<RepairWork>().column("while", -13, "%s", work -> work);
        addComparisonColumns(table, "ops/s", "%,.0f", RunResult::throughput);
        addComparisonColumns(table, "server µs", "%.1f", RunResult::serverMicros);
        addComparisonColumns(
                table,
                "read p99 ms",
                "%.2f",
                run -> run.percentileMillis(ClientOperation.Kind.READ, 99));
        addComparisonColumns(
                table,
                "write p99 ms",
                "%.2f",
                run -> run.percentileMillis(ClientOperation.Kind.WRITE, 99));
        out.println();
        table.column("at work", 7, "%.0f%%", work -> 100 * meanActiveFraction(work))
                .column(
                        "work s",
                        8,
                        "%.1f",
                        work ->
                                runsOf(work)
                                        .median(run ->
                                                run.activity().activeFraction()
                                                        * run.result().seconds()))
                .column("hints", 9, "%,d", work -> runsOf(work).sum(run -> run.activity().hints()))
                .column(
                        "rounds",
                        8,
                        "%,d",
                        work -> runsOf(work).sum(run -> run.activity().rounds()))
                .column(
                        "failures",
                        9,
                        "%,d",
                        work -> runsOf(work).sum(run -> run.result().stats().failed()))
                .printText(repairKinds, out);
        for (RepairWork work : repairKinds) {
            VariantSummary summary = new VariantSummary(work.toString(), 0);
            runsOf(work).results().forEach(run -> summary.add(run.result()));
            summary.printFailures("", err);
        }
    }

    /** Adds two columns: the median of a metric, and its ratio to the baseline runs. */
    private void addComparisonColumns(
            ResultTable<RepairWork> table,
            String heading,
            String pattern,
            ToDoubleFunction<RunResult> metric) {
        table.column(heading, 12, pattern, work -> runsOf(work).median(run -> value(run, metric)));
        table.column("ratio", -20, "%s", work -> formatWithRange(ratioToBaseline(work, metric)));
    }

    private static String formatWithRange(MeasuredValue ratio) {
        return format("%.2f (%.2f–%.2f)", ratio.value(), ratio.low(), ratio.high());
    }

    private double meanActiveFraction(RepairWork work) {
        return runsOf(work).results().stream()
                .mapToDouble(run -> run.activity().activeFraction())
                .average()
                .orElse(0);
    }
}
