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
    record Run(RepairWork work, RunResult result, RepairDriver.Seen seen) {}

    private Runs<Run> of(RepairWork work) {
        return new Runs<>(runs.stream().filter(run -> run.work() == work).toList());
    }

    /**
     * A figure of each run with this work over the mean of the quiet runs before and after it. For
     * quiet runs, each over the quiet one before it: what the machine's own unrest makes of two
     * equal runs.
     */
    MeasuredValue ratio(RepairWork work, ToDoubleFunction<RunResult> figure) {
        Runs<Double> ratios = new Runs<>();
        if (work == RepairWork.QUIET) {
            List<Run> quiet = of(work).results();
            for (int i = 1; i < quiet.size(); i++) {
                ratios.add(value(quiet.get(i), figure) / value(quiet.get(i - 1), figure));
            }
        } else {
            IntStream.range(0, runs.size())
                    .filter(i -> runs.get(i).work() == work)
                    .forEach(i -> {
                        double quiet =
                                (value(runs.get(i - 1), figure) + value(runs.get(i + 1), figure))
                                        / 2;
                        ratios.add(value(runs.get(i), figure) / quiet);
                    });
        }
        return ratios.reading(Double::doubleValue);
    }

    private static double value(Run run, ToDoubleFunction<RunResult> figure) {
        return figure.applyAsDouble(run.result());
    }

    /** Prints the medians and ratios of each kind of work, and its failures to {@code err}. */
    void print(PrintWriter out, PrintWriter err) {
        List<RepairWork> works = runs.stream().map(Run::work).distinct().sorted().toList();
        ResultTable<RepairWork> table =
                new ResultTable<RepairWork>().column("while", -13, "%s", work -> work);
        compare(table, "ops/s", "%,.0f", RunResult::throughput);
        compare(table, "server µs", "%.1f", RunResult::serverMicros);
        compare(table, "read p99 ms", "%.2f", run -> run.millis(ClientOperation.Kind.READ, 99));
        compare(table, "write p99 ms", "%.2f", run -> run.millis(ClientOperation.Kind.WRITE, 99));
        out.println();
        table.column("at work", 7, "%.0f%%", work -> 100 * meanShare(work))
                .column(
                        "work s",
                        8,
                        "%.1f",
                        work -> of(work).median(run -> run.seen().share() * run.result().seconds()))
                .column("hints", 9, "%,d", work -> of(work).sum(run -> run.seen().hints()))
                .column("rounds", 8, "%,d", work -> of(work).sum(run -> run.seen().rounds()))
                .column(
                        "failures",
                        9,
                        "%,d",
                        work -> of(work).sum(run -> run.result().tally().failed()))
                .text(works, out);
        for (RepairWork work : works) {
            VariantSummary summary = new VariantSummary(work.toString(), 0);
            of(work).results().forEach(run -> summary.add(run.result()));
            summary.printFailures("", err);
        }
    }

    /** Adds two columns: the median of a figure, and its ratio to the quiet runs. */
    private void compare(
            ResultTable<RepairWork> table,
            String heading,
            String pattern,
            ToDoubleFunction<RunResult> figure) {
        table.column(heading, 12, pattern, work -> of(work).median(run -> value(run, figure)));
        table.column("ratio", -20, "%s", work -> range(ratio(work, figure)));
    }

    private static String range(MeasuredValue ratio) {
        return format("%.2f (%.2f–%.2f)", ratio.value(), ratio.low(), ratio.high());
    }

    private double meanShare(RepairWork work) {
        return of(work).results().stream()
                .mapToDouble(run -> run.seen().share())
                .average()
                .orElse(0);
    }
}
