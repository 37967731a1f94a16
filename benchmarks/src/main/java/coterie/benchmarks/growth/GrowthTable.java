package coterie.benchmarks.growth;

import static coterie.benchmarks.harness.Formats.format;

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
    private final List<String> failed;

    /**
     * @param costs in the order in which they are to stand
     * @param failed axes that could not be measured
     */
    GrowthTable(Map<Case, Runs<RunResult>> costs, List<String> failed) {
        this.costs = costs;
        this.failed = failed;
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
        if (!failed.isEmpty()) {
            out.printf("%nNot measured, since a cluster failed: %s.%n", String.join(", ", failed));
        }
        long failures = costs.values().stream().mapToLong(GrowthTable::failures).sum();
        if (failures > 0) {
            out.printf(Locale.ROOT, "%n%,d requests failed; the CSV says which.%n", failures);
        }
        out.flush();
    }

    private void markdown(GrowthDimension axis, List<GrowthPoint> points, PrintWriter out) {

        GrowthPoint reference =
                points.stream()
                        .filter(point -> point.value() == axis.reference())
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
            Function<GrowthPoint, Case> at = point -> new Case(point, request);
            double base = micros(at.apply(reference));
            table.column(request.label() + ": server µs", "%.1f", at.andThen(this::micros))
                    .column("×", "%.2f", at.andThen(one -> micros(one) / base))
                    .column("spread", at.andThen(this::spread))
                    .column("p50, p99 ms", at.andThen(this::latencies))
                    .column("per second", "%,.0f", at.andThen(this::perSecond));
        }
        out.printf("%n### %s%n%n", axis.title());
        table.markdown(points, out);
    }

    /** Prints a line for each point and request. */
    void csv(PrintWriter out) {
        new ResultTable<Case>()
                .column("axis", one -> one.point().axis().label())
                .column("value", one -> one.point().value())
                .column("nodes", one -> one.point().nodes().count())
                .column("partitions", one -> one.point().nodes().partitions())
                .column("keys", one -> one.point().contents().keys())
                .column("siblings", one -> one.point().contents().siblings())
                .column("value_bytes", one -> one.point().contents().valueBytes())
                .column("request", one -> one.request().label().replace(", ", " "))
                .column("runs", one -> runs(one).results().size())
                .column("server_us", "%.2f", this::micros)
                .column("spread", "%.4f", one -> runs(one).spread(RunResult::serverMicros))
                .column("per_second", "%.1f", this::perSecond)
                .column("p50_ms", "%.4f", one -> millis(one, 50))
                .column("p99_ms", "%.4f", one -> millis(one, 99))
                .column("bytes_read", "%.1f", this::bytesRead)
                .column("failures", one -> failures(runs(one)))
                .csv(costs.keySet(), out);
    }

    private Runs<RunResult> runs(Case one) {
        return Objects.requireNonNull(costs.get(one));
    }

    private double micros(Case one) {
        return runs(one).median(RunResult::serverMicros);
    }

    /** A run in which no request succeeded has no cost per request, and so there is no spread. */
    private String spread(Case one) {
        double spread = runs(one).spread(RunResult::serverMicros);
        return Double.isFinite(spread) ? format("%.0f %%", 100 * spread) : "–";
    }

    private double perSecond(Case one) {
        return runs(one).median(RunResult::throughput);
    }

    private String latencies(Case one) {
        return format("%.2f, %.2f", millis(one, 50), millis(one, 99));
    }

    private double millis(Case one, double percent) {
        return runs(one).median(run -> run.millis(one.request().kind(), percent));
    }

    /** The mean size of a read's response body. */
    private double bytesRead(Case one) {
        return runs(one)
                .median(run ->
                        (double) run.tally().bytesRead()
                                / Math.max(1, run.operations(ClientOperation.Kind.READ)));
    }

    private static long failures(Runs<RunResult> runs) {
        return runs.sum(run -> run.tally().failed());
    }
}
