package coterie.benchmarks.load;

import static coterie.benchmarks.harness.Formats.format;
import static coterie.benchmarks.harness.Formats.formatOrElse;
import static coterie.benchmarks.harness.Formats.percent;

import coterie.benchmarks.charts.BarGridChart;
import coterie.benchmarks.harness.Formats;
import coterie.benchmarks.harness.PairedRatio;
import coterie.benchmarks.harness.ResultTable;
import coterie.benchmarks.load.workload.ClientOperation.Kind;
import coterie.simulator.command.svg.Chart;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/** The results of {@code ./coterie bench} as text, Markdown, CSV, JSON and charts. */
public final class LoadReport {
    /** The values of {@code --format}. */
    public enum Format {
        table,
        csv,
        json
    }

    private static final String LATENCY_HEADING = "latency, ms";

    /** The reads or the writes of a run or a summary. */
    private record OperationRow<T>(T source, Kind kind) {}

    private final LoadPlan plan;
    private final List<RunResult> results;
    private final List<VariantSummary> summaries;

    /**
     * @param results must not be empty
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
                        .reduce(LATENCY_HEADING.length(), Math::max);
        out.println();
        new ResultTable<VariantSummary>()
                .column("variant", -width, "%s", VariantSummary::name)
                .column("ops/s", 10, "%,.0f", VariantSummary::perSecond)
                .column(
                        "spread",
                        8,
                        "%s",
                        row -> formatOrElse("%.1f%%", 100 * row.spread(), "unknown"))
                .column("ratio", 8, "%.3f", this::ratioToFirstVariant)
                .column("server µs", 12, "%s", row -> micros(row.serverMicros()))
                .column("client µs", 12, "%s", row -> micros(row.generatorMicros()))
                .column("siblings", 10, "%.2f%%", row -> 100 * row.siblingShare())
                .column("failures", 10, "%,d", VariantSummary::failureCount)
                .printText(summaries, out);
        ResultTable<OperationRow<VariantSummary>> latencies =
                new ResultTable<OperationRow<VariantSummary>>()
                        .column(LATENCY_HEADING, -width, "%s", row -> row.source().name())
                        .column("", -6, "%s", row -> label(row.kind()));
        for (Percentile percentile : Percentile.REPORTED) {
            latencies.column(
                    percentile.name(),
                    10,
                    "%.3f",
                    row -> millis(row.source(), row.kind(), percentile.percent()));
        }
        out.println();
        latencies.printText(
                byKind(summaries).filter(row -> hasOperations(row.source(), row.kind())).toList(),
                out);
        printPairedRatios("", out);
        summaries.forEach(row -> row.printFailures("", out));
    }

    public void markdown(PrintWriter out) {
        out.println();
        new ResultTable<VariantSummary>()
                .column("variant", VariantSummary::name)
                .column("operations/s", "%,.0f", VariantSummary::perSecond)
                .column("spread", row -> percent(row.spread()))
                .column("ratio", "%.2f", this::ratioToFirstVariant)
                .column("server µs", row -> micros(row.serverMicros()))
                .column("client µs", row -> micros(row.generatorMicros()))
                .column("siblings", "%.1f %%", row -> 100 * row.siblingShare())
                .column("failures", "%,d", VariantSummary::failureCount)
                .column("read p50, p99, p99.9 ms", row -> latencies(row, Kind.READ))
                .column("write p50, p99, p99.9 ms", row -> latencies(row, Kind.WRITE))
                .printMarkdown(summaries, out);
        printPairedRatios("- ", out);
        summaries.forEach(row -> row.printFailures("- ", out));
    }

    private void printPairedRatios(String prefix, PrintWriter out) {
        VariantSummary first = summaries.getFirst();
        int rounds = first.results().size();
        // A variant that was named twice has two runs in each round, and so has no pairs.
        List<VariantSummary> others =
                summaries.stream().skip(1).filter(row -> row.results().size() == rounds).toList();
        if (rounds >= PairedRatio.MIN_ROUNDS && !others.isEmpty()) {
            out.println();
            others.forEach(row -> out.println(prefix + row.pairedRatiosTo(first)));
        }
    }

    /** Prints a line for each run and kind of operation. */
    public void csv(PrintWriter out) {
        ResultTable<OperationRow<RunResult>> table =
                new ResultTable<OperationRow<RunResult>>()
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
        for (Percentile percentile : Percentile.REPORTED) {
            table.column(
                    percentile.name() + "_us",
                    "%.1f",
                    row -> percentile.microsOf(row.source().stats().latencies(row.kind())));
        }
        table.column(
                        "siblings",
                        row ->
                                row.kind() == Kind.READ
                                        ? row.source().stats().readsWithSiblings()
                                        : 0)
                .column(
                        "absent",
                        row -> row.kind() == Kind.READ ? row.source().stats().readsNotFound() : 0)
                .column("run_failures", row -> row.source().stats().failed())
                .column(
                        "run_server_us_per_op",
                        row -> formatOrElse("%.2f", row.source().serverMicros(), ""))
                .column(
                        "run_client_us_per_op",
                        row -> formatOrElse("%.2f", row.source().generatorMicros(), ""))
                .printCsv(byKind(results).toList(), out);
    }

    /** The plan, every run, and each variant's medians. Latencies are in microseconds. */
    private ObjectNode json() {
        ObjectNode document = new ObjectMapper().createObjectNode();
        document.putObject("plan")
                .put("bucket", plan.bucket())
                .put("keys", plan.keys())
                .put("values", plan.values().name())
                .put("valueBytes", plan.valueBytes())
                .put("warmupMillis", plan.warmup().toMillis())
                .put("measuredMillis", plan.duration().toMillis())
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
                    .put("spread", summary.relativeRange())
                    .put("ratio", ratioToFirstVariant(summary))
                    .put("serverMicrosPerOperation", nanToNull(summary.serverMicros()))
                    .put("clientMicrosPerOperation", nanToNull(summary.generatorMicros()));
        }
        return document;
    }

    private static void json(RunResult result, ObjectNode run) {
        OperationStats stats = result.stats();
        run.put("variant", result.variant())
                .put("run", result.run())
                .put("perSecond", result.throughput())
                .put("serverMicrosPerOperation", nanToNull(result.serverMicros()))
                .put("clientMicrosPerOperation", nanToNull(result.generatorMicros()));
        for (Kind kind : Kind.values()) {
            ObjectNode node = run.putObject(label(kind)).put("operations", result.operations(kind));
            Percentile.REPORTED.forEach(percentile ->
                    node.put(percentile.name(), percentile.microsOf(stats.latencies(kind))));
        }
        run.put("bytesRead", stats.bytesRead())
                .put("siblings", stats.readsWithSiblings())
                .put("absent", stats.readsNotFound());
        ObjectNode failures = run.putObject("failures");
        stats.failures().forEach(failures::put);
    }

    /** The charts, by the suffixes of their file names. */
    public Map<String, Chart> charts() {
        BarGridChart.Panel panel =
                new BarGridChart.Panel(
                        "All nodes together",
                        List.of(
                                bars("1/s", RunResult::throughput),
                                bars("µs", RunResult::serverMicros)));
        return Map.of(
                "throughput",
                new BarGridChart(
                        "Throughput over HTTP",
                        List.of("Medians. Whiskers are the range of the runs."),
                        summaries.stream()
                                .map(row -> new BarGridChart.RowLabel("Variant", row.name()))
                                .toList(),
                        List.of("operations per second", "CPU time of an operation, µs"),
                        List.of(panel),
                        new BarGridChart.Style(220, 160, 70, List.of(0, 1))));
    }

    private List<BarGridChart.Bar> bars(String unit, ToDoubleFunction<RunResult> metric) {
        return summaries.stream()
                .map(row -> row.medianWithRange(metric))
                .map(median ->
                        new BarGridChart.Bar(
                                median, unit, Formats.twoSignificantDigits(median.value())))
                .toList();
    }

    private double ratioToFirstVariant(VariantSummary summary) {
        return summary.ratioTo(summaries.getFirst());
    }

    private static <T> Stream<OperationRow<T>> byKind(List<T> sources) {
        return sources.stream()
                .flatMap(source ->
                        Stream.of(Kind.values()).map(kind -> new OperationRow<>(source, kind)));
    }

    private static boolean hasOperations(VariantSummary summary, Kind kind) {
        return summary.median(run -> run.operations(kind)) > 0;
    }

    private static double millis(VariantSummary summary, Kind kind, double percent) {
        return summary.median(run -> run.percentileMillis(kind, percent));
    }

    private static String latencies(VariantSummary summary, Kind kind) {
        return DoubleStream.of(50, 99, 99.9)
                .filter(_ -> hasOperations(summary, kind))
                .mapToObj(percent -> format("%.2f", millis(summary, kind, percent)))
                .collect(Collectors.joining(", "));
    }

    private static String label(Kind kind) {
        return kind.name().toLowerCase(Locale.ROOT);
    }

    private static String micros(double micros) {
        return formatOrElse("%.1f", micros, "unknown");
    }

    private static @Nullable Double nanToNull(double value) {
        return Double.isNaN(value) ? null : value;
    }
}
