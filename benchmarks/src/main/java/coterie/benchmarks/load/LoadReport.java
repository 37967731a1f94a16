package coterie.benchmarks.load;

import static coterie.benchmarks.harness.Formats.format;
import static coterie.benchmarks.harness.Formats.number;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import coterie.benchmarks.charts.BarChart;
import coterie.benchmarks.charts.BarSeries;
import coterie.benchmarks.charts.Chart;
import coterie.benchmarks.harness.ResultTable;
import coterie.benchmarks.load.ClientOperation.Kind;
import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The results of {@code ./coterie bench} as text, Markdown, CSV, JSON and charts. */
public final class LoadReport {
    /** The values of {@code --format}. */
    public enum Format {
        table,
        csv,
        json
    }

    private static final String LATENCY = "latency, ms";

    /** The reads or the writes of a run or a summary. */
    private record OfKind<T>(T source, Kind kind) {}

    private final LoadPlan plan;
    private final List<RunResult> results;
    private final List<VariantSummary> summaries;

    /**
     * @param results at least one
     */
    public LoadReport(LoadPlan plan, List<RunResult> results) {
        this.plan = plan;
        this.results = List.copyOf(results);
        this.summaries = VariantSummary.of(results);
    }

    public void print(Format format, PrintWriter out) {
        switch (format) {
            case table -> text(out);
            case csv -> csv(out);
            case json -> out.println(json().toPrettyString());
        }
        out.flush();
    }

    private void text(PrintWriter out) {
        int width =
                summaries.stream()
                        .mapToInt(row -> row.name().length())
                        .reduce(LATENCY.length(), Math::max);
        out.println();
        new ResultTable<VariantSummary>()
                .column("variant", -width, "%s", VariantSummary::name)
                .column("ops/s", 10, "%,.0f", VariantSummary::perSecond)
                .column("spread", 8, "%.1f%%", row -> 100 * row.spread())
                .column("ratio", 8, "%.3f", this::ratio)
                .column("server µs", 12, "%s", row -> micros(row.serverMicros()))
                .column("client µs", 12, "%s", row -> micros(row.generatorMicros()))
                .column("siblings", 10, "%.2f%%", row -> 100 * row.siblingShare())
                .column("failures", 10, "%,d", VariantSummary::failed)
                .text(summaries, out);
        ResultTable<OfKind<VariantSummary>> latencies =
                new ResultTable<OfKind<VariantSummary>>()
                        .column(LATENCY, -width, "%s", row -> row.source().name())
                        .column("", -6, "%s", row -> label(row.kind()));
        for (Percentile at : Percentile.REPORTED) {
            latencies.column(
                    at.name(), 10, "%.3f", row -> millis(row.source(), row.kind(), at.percent()));
        }
        out.println();
        latencies.text(
                byKind(summaries).filter(row -> has(row.source(), row.kind())).toList(), out);
        summaries.forEach(row -> row.printFailures("", out));
    }

    public void markdown(PrintWriter out) {
        out.println();
        new ResultTable<VariantSummary>()
                .column("variant", VariantSummary::name)
                .column("operations/s", "%,.0f", VariantSummary::perSecond)
                .column("spread", "%.0f %%", row -> 100 * row.spread())
                .column("ratio", "%.2f", this::ratio)
                .column("server µs", row -> micros(row.serverMicros()))
                .column("client µs", row -> micros(row.generatorMicros()))
                .column("siblings", "%.1f %%", row -> 100 * row.siblingShare())
                .column("failures", "%,d", VariantSummary::failed)
                .column("read p50, p99, p99.9 ms", row -> latencies(row, Kind.READ))
                .column("write p50, p99, p99.9 ms", row -> latencies(row, Kind.WRITE))
                .markdown(summaries, out);
        summaries.forEach(row -> row.printFailures("- ", out));
    }

    /** Prints a line for each run and kind of operation. */
    public void csv(PrintWriter out) {
        ResultTable<OfKind<RunResult>> table =
                new ResultTable<OfKind<RunResult>>()
                        .column("variant", row -> ResultTable.quoted(row.source().variant()))
                        .column("run", row -> row.source().run())
                        .column("operation", row -> label(row.kind()))
                        .column("seconds", "%.3f", row -> row.source().seconds())
                        .column("operations", row -> row.source().operations(row.kind()))
                        .column(
                                "per_second",
                                "%.1f",
                                row ->
                                        row.source().operations(row.kind())
                                                / row.source().seconds());
        for (Percentile at : Percentile.REPORTED) {
            table.column(
                    at.name() + "_us",
                    "%.1f",
                    row -> at.microsOf(row.source().tally().latencies(row.kind())));
        }
        table.column(
                        "siblings",
                        row -> row.kind() == Kind.READ ? row.source().tally().siblings() : 0)
                .column(
                        "absent",
                        row -> row.kind() == Kind.READ ? row.source().tally().absent() : 0)
                .column("run_failures", row -> row.source().tally().failed())
                .column(
                        "run_server_us_per_op",
                        row -> number("%.2f", row.source().serverMicros(), ""))
                .column(
                        "run_client_us_per_op",
                        row -> number("%.2f", row.source().generatorMicros(), ""))
                .csv(byKind(results).toList(), out);
    }

    /** The plan, every run, and each variant's medians. Latencies are in microseconds. */
    private ObjectNode json() {
        ObjectNode document = new ObjectMapper().createObjectNode();
        document.putObject("plan")
                .put("bucket", plan.bucket())
                .put("keys", plan.keys())
                .put("valueBytes", plan.valueBytes())
                .put("warmupMillis", plan.warmup().toMillis())
                .put("measuredMillis", plan.measured().toMillis())
                .put("runs", plan.runs())
                .put("threads", plan.threads())
                .put("sharedContexts", plan.sharedContexts())
                .put("seed", plan.seed());
        results.forEach(result -> json(result, document.withArray("runs").addObject()));
        for (VariantSummary summary : summaries) {
            document.withArray("variants")
                    .addObject()
                    .put("variant", summary.name())
                    .put("perSecond", summary.perSecond())
                    .put("spread", summary.spread())
                    .put("ratio", ratio(summary))
                    .put("serverMicrosPerOperation", orNull(summary.serverMicros()))
                    .put("clientMicrosPerOperation", orNull(summary.generatorMicros()));
        }
        return document;
    }

    private static void json(RunResult result, ObjectNode run) {
        OperationStats tally = result.tally();
        run.put("variant", result.variant())
                .put("run", result.run())
                .put("perSecond", result.throughput())
                .put("serverMicrosPerOperation", orNull(result.serverMicros()))
                .put("clientMicrosPerOperation", orNull(result.generatorMicros()));
        for (Kind kind : Kind.values()) {
            ObjectNode node = run.putObject(label(kind)).put("operations", result.operations(kind));
            Percentile.REPORTED.forEach(
                    at -> node.put(at.name(), at.microsOf(tally.latencies(kind))));
        }
        run.put("bytesRead", tally.bytesRead())
                .put("siblings", tally.siblings())
                .put("absent", tally.absent());
        ObjectNode failures = run.putObject("failures");
        tally.failures().forEach(failures::put);
    }

    /** The charts, by the suffixes of their file names. */
    public Map<String, Chart> charts() {
        BarSeries throughput = bars("all nodes together", RunResult::throughput);
        BarSeries cost = bars("server µs", RunResult::serverMicros);
        Map<String, Chart> charts = new LinkedHashMap<>();
        charts.put(
                "throughput",
                chart("Throughput under load from outside", "operations a second", throughput));
        charts.put("cost", chart("CPU time of all nodes", "µs for each operation", cost));
        return charts;
    }

    private Chart chart(String title, String unit, BarSeries bars) {
        List<String> variants = summaries.stream().map(VariantSummary::name).toList();
        return new BarChart(title, unit, "", variants, List.of(bars));
    }

    private BarSeries bars(String label, ToDoubleFunction<RunResult> figure) {
        return new BarSeries(label, summaries.stream().map(row -> row.reading(figure)).toList());
    }

    private double ratio(VariantSummary summary) {
        return summary.ratioTo(summaries.getFirst());
    }

    private static <T> Stream<OfKind<T>> byKind(List<T> sources) {
        return sources.stream()
                .flatMap(
                        source -> Stream.of(Kind.values()).map(kind -> new OfKind<>(source, kind)));
    }

    private static boolean has(VariantSummary summary, Kind kind) {
        return summary.median(run -> run.operations(kind)) > 0;
    }

    private static double millis(VariantSummary summary, Kind kind, double percent) {
        return summary.median(run -> run.millis(kind, percent));
    }

    private static String latencies(VariantSummary summary, Kind kind) {
        return DoubleStream.of(50, 99, 99.9)
                .filter(_ -> has(summary, kind))
                .mapToObj(percent -> format("%.2f", millis(summary, kind, percent)))
                .collect(Collectors.joining(", "));
    }

    private static String label(Kind kind) {
        return kind.name().toLowerCase(Locale.ROOT);
    }

    private static String micros(double micros) {
        return number("%.1f", micros, "unknown");
    }

    private static @Nullable Double orNull(double value) {
        return Double.isNaN(value) ? null : value;
    }
}
