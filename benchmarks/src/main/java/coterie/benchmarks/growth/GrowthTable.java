package coterie.benchmarks.growth;

import static coterie.benchmarks.harness.Formats.format;
import static coterie.benchmarks.harness.Formats.percent;

import coterie.benchmarks.growth.GrowthBenchmark.Case;
import coterie.benchmarks.harness.ResultTable;
import coterie.benchmarks.harness.Runs;
import coterie.benchmarks.load.ClientOperation;
import coterie.benchmarks.load.RunResult;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;

/** Prints the growth results as one table for each {@link GrowthDimension}. */
final class GrowthTable {

    private final Map<Case, Runs<RunResult>> costs;
    private final List<String> failedAxes;

    /**
     * @param costs the results, in the order of printing
     * @param failedAxes the axes that could not be measured
     */
    GrowthTable(Map<Case, Runs<RunResult>> costs, List<String> failedAxes) {
        this.costs = costs;
        this.failedAxes = failedAxes;
    }

    void markdown(PrintWriter out) {
        for (GrowthDimension axis : GrowthDimension.values()) {
            List<GrowthPoint> points =
                    costs.keySet().stream()
                            .map(Case::point)
                            .filter(point -> point.axis() == axis)
                            .distinct()
                            .toList();
            if (!points.isEmpty()) {
                markdown(axis, points, out);
            }
        }
        if (!failedAxes.isEmpty()) {
            out.printf(
                    "%nNot measured, since a cluster failed: %s.%n", String.join(", ", failedAxes));
        }
        long failures = costs.values().stream().mapToLong(GrowthTable::failures).sum();
        if (failures > 0) {
            out.printf(Locale.ROOT, "%n%,d requests failed; the CSV says which.%n", failures);
        }
        out.flush();
    }

    private void markdown(GrowthDimension axis, List<GrowthPoint> points, PrintWriter out) {

        GrowthPoint baselinePoint =
                points.stream()
                        .filter(point -> point.value() == axis.baselineValue())
                        .findFirst()
                        .orElse(points.getFirst());
        ResultTable<GrowthPoint> table =
                new ResultTable<GrowthPoint>()
                        .column(axis.unit(), "%,d", GrowthPoint::value)
                        .column(
                                "bytes read",
                                "%,.0f",
                                point -> bytesRead(new Case(point, GrowthRequest.READ_QUORUM)));
        for (GrowthRequest request : GrowthRequest.values()) {
            Function<GrowthPoint, Case> caseAt = point -> new Case(point, request);
            double baselineMicros = serverMicros(caseAt.apply(baselinePoint));
            table.column(
                            request.label() + ": server µs",
                            "%.1f",
                            caseAt.andThen(this::serverMicros))
                    .column(
                            "×",
                            "%.2f",
                            caseAt.andThen(growthCase -> serverMicros(growthCase) / baselineMicros))
                    .column("spread", caseAt.andThen(growthCase -> percent(spread(growthCase))))
                    .column("p50, p99 ms", caseAt.andThen(this::latencies))
                    .column("per second", "%,.0f", caseAt.andThen(this::perSecond));
        }
        out.printf("%n### %s%n%n", axis.title());
        table.printMarkdown(points, out);
    }

    /** Prints a line for each point and request. */
    void csv(PrintWriter out) {
        new ResultTable<Case>()
                .column("axis", growthCase -> growthCase.point().axis().label())
                .column("value", growthCase -> growthCase.point().value())
                .column("nodes", growthCase -> growthCase.point().nodes().count())
                .column("partitions", growthCase -> growthCase.point().nodes().partitions())
                .column("keys", growthCase -> growthCase.point().contents().keys())
                .column("siblings", growthCase -> growthCase.point().contents().siblings())
                .column("value_bytes", growthCase -> growthCase.point().contents().valueBytes())
                .column("request", growthCase -> growthCase.request().label().replace(", ", " "))
                .column("runs", growthCase -> runs(growthCase).results().size())
                .column("server_us", "%.2f", this::serverMicros)
                .column(
                        "spread",
                        "%.4f",
                        growthCase -> runs(growthCase).relativeRange(RunResult::serverMicros))
                .column("per_second", "%.1f", this::perSecond)
                .column("p50_ms", "%.4f", growthCase -> percentileMillis(growthCase, 50))
                .column("p99_ms", "%.4f", growthCase -> percentileMillis(growthCase, 99))
                .column("bytes_read", "%.1f", this::bytesRead)
                .column("failures", growthCase -> failures(runs(growthCase)))
                .printCsv(costs.keySet(), out);
    }

    private Runs<RunResult> runs(Case growthCase) {
        return Objects.requireNonNull(costs.get(growthCase));
    }

    private double serverMicros(Case growthCase) {
        return runs(growthCase).median(RunResult::serverMicros);
    }

    /** A run in which no request succeeded has no cost per request, and so there is no spread. */
    private double spread(Case growthCase) {
        return runs(growthCase).spread(RunResult::serverMicros);
    }

    private double perSecond(Case growthCase) {
        return runs(growthCase).median(RunResult::throughput);
    }

    private String latencies(Case growthCase) {
        return format(
                "%.2f, %.2f", percentileMillis(growthCase, 50), percentileMillis(growthCase, 99));
    }

    private double percentileMillis(Case growthCase, double percent) {
        return runs(growthCase)
                .median(run -> run.percentileMillis(growthCase.request().kind(), percent));
    }

    /** The mean size of a read's response body. */
    private double bytesRead(Case growthCase) {
        return runs(growthCase)
                .median(run ->
                        (double) run.stats().bytesRead()
                                / Math.max(1, run.operations(ClientOperation.Kind.READ)));
    }

    private static long failures(Runs<RunResult> runs) {
        return runs.sum(run -> run.stats().failed());
    }
}
