package coterie.benchmarks.quorums;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.charts.BarGridChart;
import coterie.benchmarks.charts.MeasuredValue;
import coterie.benchmarks.harness.Formats;
import coterie.benchmarks.harness.ResultTable;
import coterie.benchmarks.quorums.QuorumResults.Estimate;
import coterie.cluster.bucket.Quorum;
import coterie.features.outage.SurvivedFailures;
import coterie.simulator.command.svg.Chart;
import java.io.PrintWriter;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/** Presents a comparison of quorum settings as Markdown tables and as charts. */
record QuorumReport(QuorumResults results) {

    private static final QuorumSetting DEFAULT_SETTING = new QuorumSetting(3, 2, 2);
    private static final List<QuorumSetting> SUMMARY_SETTINGS =
            List.of(
                    DEFAULT_SETTING,
                    new QuorumSetting(3, 1, 3),
                    new QuorumSetting(3, 1, 2),
                    new QuorumSetting(3, 1, 1));

    /** Two blues for the latencies, and a warning colour for stale reads. */
    private static final List<Integer> COLOURS = List.of(0, 5, 1);

    /** A row of a cost table: the reads or the writes of a setting. */
    private record CostRow(String name, Estimate rate, Estimate p50, Estimate p99, Estimate p999) {}

    void markdown(PrintWriter out) {
        out.printf("%nParentheses hold 95%% confidence intervals. A dash means too few samples.%n");
        printSummary(out);
        out.printf("%n### Stale reads and failures tolerated%n%n");
        out.printf(
                "The failures are for N nodes and strict quorums, which need a majority of the voters.%n%n");
        ResultTable<QuorumSetting> guarantees =
                settingsTable()
                        .column("Failures tolerated: reads, writes", survived(Quorum.Kind.STRICT));
        for (Scenario scenario : results.scenarios()) {
            guarantees.column(
                    "Stale: " + scenario.label().replace('-', ' '), staleReadCells(scenario));
        }
        guarantees.column("Failures tolerated if sloppy", survived(Quorum.Kind.SLOPPY));
        guarantees.printMarkdown(results.settings(), out);
        for (Scenario scenario : results.scenarios()) {
            out.printf("%n### %s%n%n", scenario.title());
            new ResultTable<CostRow>()
                    .column("Request", CostRow::name)
                    .column("Per second", row -> cell(row.rate(), ""))
                    .column("p50 ms", row -> cell(row.p50(), ""))
                    .column("p99 ms", row -> cell(row.p99(), ""))
                    .column("p99.9 ms", row -> cell(row.p999(), ""))
                    .column("Latency samples", "%,d", row -> row.p50().samples())
                    .printMarkdown(costRows(scenario), out);
        }
    }

    /** Delays would limit throughput by the number of clients, but they reveal who waits. */
    private void printSummary(PrintWriter out) {
        Scenario fastest = Collections.min(results.scenarios());
        Scenario slowest = Collections.max(results.scenarios());
        out.printf(
                "%n### Summary%n%nThroughput: %s. Median latency and stale reads: %s.%n%n",
                fastest.title().toLowerCase(Locale.ROOT), slowest.title().toLowerCase(Locale.ROOT));
        settingsTable()
                .column("Reads/s", cells(fastest, QuorumMetric.READS_PER_SECOND))
                .column("Writes/s", cells(fastest, QuorumMetric.WRITES_PER_SECOND))
                .column("Median read, ms", cells(slowest, QuorumMetric.READ_P50_MS))
                .column("Median write, ms", cells(slowest, QuorumMetric.WRITE_P50_MS))
                .column("Stale reads", staleReadCells(slowest))
                .printMarkdown(results.settings(), out);
    }

    private static Function<QuorumSetting, SurvivedFailures> survived(Quorum.Kind kind) {
        return setting ->
                SurvivedFailures.inClusterOf(
                        setting.n(), setting.n(), setting.r(), setting.w(), kind);
    }

    private static ResultTable<QuorumSetting> settingsTable() {
        return new ResultTable<QuorumSetting>()
                .column("N", QuorumSetting::n)
                .column("R", QuorumSetting::r)
                .column("W", QuorumSetting::w)
                .column("W + R > N", setting -> setting.quorumsOverlap() ? "yes" : "no");
    }

    private Function<QuorumSetting, String> cells(Scenario scenario, QuorumMetric metric) {
        return setting -> cell(results.get(scenario, setting, metric), "");
    }

    private Function<QuorumSetting, String> staleReadCells(Scenario scenario) {
        return setting ->
                formatStaleReads(results.get(scenario, setting, QuorumMetric.STALE_PERCENT));
    }

    private Collection<CostRow> costRows(Scenario scenario) {
        Map<String, CostRow> rows = new TreeMap<>();
        for (QuorumSetting setting : results.settings()) {
            Function<QuorumMetric, Estimate> estimateOf =
                    metric -> results.get(scenario, setting, metric);
            String read = format("N = %d, read, R = %d", setting.n(), setting.r());
            rows.put(
                    read,
                    new CostRow(
                            read,
                            estimateOf.apply(QuorumMetric.READS_PER_SECOND),
                            estimateOf.apply(QuorumMetric.READ_P50_MS),
                            estimateOf.apply(QuorumMetric.READ_P99_MS),
                            estimateOf.apply(QuorumMetric.READ_P999_MS)));
            String write = format("N = %d, write, W = %d", setting.n(), setting.w());
            rows.put(
                    write,
                    new CostRow(
                            write,
                            estimateOf.apply(QuorumMetric.WRITES_PER_SECOND),
                            estimateOf.apply(QuorumMetric.WRITE_P50_MS),
                            estimateOf.apply(QuorumMetric.WRITE_P99_MS),
                            estimateOf.apply(QuorumMetric.WRITE_P999_MS)));
        }
        return rows.values();
    }

    private static String formatStaleReads(Estimate estimate) {
        return estimate.measurement().value() == 0
                ? format("0 of %,d", estimate.samples())
                : cell(estimate, "%");
    }

    private static String cell(Estimate estimate, String unit) {
        MeasuredValue measurement = estimate.measurement();
        String value =
                Formats.twoSignificantDigits(measurement.value())
                        + (Double.isNaN(measurement.value()) ? "" : unit);
        return Double.isNaN(measurement.high())
                ? value
                : format(
                        "%s (%s–%s)",
                        value,
                        Formats.twoSignificantDigits(measurement.low()),
                        Formats.twoSignificantDigits(measurement.high()));
    }

    /** Returns the full chart by name, and the README's summary if its cases were measured. */
    Map<String, Chart> charts() {
        Map<String, Chart> charts = new TreeMap<>();
        charts.put(
                "chart",
                chart(
                        results.scenarios(),
                        results.settings(),
                        new BarGridChart.Style(160, 52, 30, COLOURS)));
        if (results.scenarios().contains(Scenario.SLOW_REPLICA)
                && results.settings().containsAll(SUMMARY_SETTINGS)) {
            charts.put(
                    "summary",
                    chart(
                            List.of(Scenario.SLOW_REPLICA),
                            SUMMARY_SETTINGS,
                            new BarGridChart.Style(170, 135, 70, COLOURS)));
        }
        return charts;
    }

    private Chart chart(
            List<Scenario> scenarios, List<QuorumSetting> settings, BarGridChart.Style style) {
        return new BarGridChart(
                "What R and W trade: latency against stale reads",
                List.of(
                        "Median latency, and reads that miss a write acknowledged just before.",
                        "The times are those of calls inside one JVM, without HTTP.",
                        "Strict quorums. Shorter is better. Whiskers are 95% confidence intervals."),
                settings.stream().map(QuorumReport::label).toList(),
                List.of("read, ms", "write, ms", "stale, %"),
                scenarios.stream().map(scenario -> panel(scenario, settings)).toList(),
                style);
    }

    private static BarGridChart.RowLabel label(QuorumSetting setting) {
        return new BarGridChart.RowLabel(
                format("N = %d, W + R %s N", setting.n(), setting.quorumsOverlap() ? ">" : "≤"),
                format("R = %d, W = %d", setting.r(), setting.w())
                        + (setting.equals(DEFAULT_SETTING) ? " (default)" : ""));
    }

    private BarGridChart.Panel panel(Scenario scenario, List<QuorumSetting> settings) {
        return new BarGridChart.Panel(
                scenario.title(),
                List.of(
                        bars(scenario, settings, QuorumMetric.READ_P50_MS, "ms"),
                        bars(scenario, settings, QuorumMetric.WRITE_P50_MS, "ms"),
                        bars(scenario, settings, QuorumMetric.STALE_PERCENT, "%")));
    }

    private List<BarGridChart.Bar> bars(
            Scenario scenario, List<QuorumSetting> settings, QuorumMetric metric, String unit) {
        return settings.stream()
                .map(setting -> results.get(scenario, setting, metric).measurement())
                .map(measurement ->
                        new BarGridChart.Bar(
                                measurement,
                                unit,
                                Formats.twoSignificantDigits(measurement.value())))
                .toList();
    }
}
