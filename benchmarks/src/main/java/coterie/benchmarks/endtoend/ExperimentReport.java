package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;
import static coterie.benchmarks.harness.Formats.formatOrElse;
import static coterie.benchmarks.harness.Formats.percent;

import coterie.benchmarks.harness.ResultTable;
import coterie.benchmarks.load.OperationStats;
import coterie.benchmarks.load.VariantSummary;
import coterie.benchmarks.load.workload.ClientOperation.Kind;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import org.HdrHistogram.Histogram;

/** Renders {@link ExperimentResult}s as Markdown tables and CSV. */
final class ExperimentReport {
    private static final double[] PERCENTILES = {50, 99, 99.9};

    private record CsvRow(ExperimentResult section, VariantSummary row) {}

    private final List<ExperimentResult> sections;

    ExperimentReport(List<ExperimentResult> sections) {
        this.sections = List.copyOf(sections);
    }

    /**
     * Prints a table for each section. The column "asked for/s" is the offered rate, and "done/s"
     * is the rate of successful requests.
     */
    void markdown(PrintWriter out) {
        ResultTable<VariantSummary> table =
                new ResultTable<VariantSummary>()
                        .column("", VariantSummary::name)
                        .column("asked for/s", row -> formatUnlessZero("%,.0f", row.offeredRate()))
                        .column("done/s", "%,.0f", VariantSummary::perSecond)
                        .column("spread", row -> percent(row.spread()))
                        .column(
                                "failed",
                                row -> formatUnlessZero("%.1f %%", 100 * row.failedShare()))
                        .column("server µs", row -> formatOrElse("%.1f", row.serverMicros(), ""))
                        .column("client µs", row -> formatOrElse("%.1f", row.generatorMicros(), ""))
                        .column(
                                "reads: p50, p99, p99.9 ms",
                                row -> latencies(row, ExperimentReport::readLatencies))
                        .column(
                                "writes: p50, p99, p99.9 ms",
                                row -> latencies(row, ExperimentReport::writeLatencies));
        for (ExperimentResult section : sections) {
            out.printf("%n**%s**%n%n", section.title());
            section.notes().forEach(note -> out.println("- " + note));
            if (!section.rows().isEmpty()) {
                out.println();
                section.table()
                        .ifPresentOrElse(
                                out::print, () -> table.printMarkdown(section.rows(), out));
            }
        }
    }

    private static Histogram readLatencies(OperationStats stats) {
        return stats.latencies(Kind.READ);
    }

    private static Histogram writeLatencies(OperationStats stats) {
        return stats.latencies(Kind.WRITE);
    }

    private static String formatUnlessZero(String pattern, double value) {
        return value == 0 ? "" : format(pattern, value);
    }

    private static String latencies(
            VariantSummary row, Function<OperationStats, Histogram> histogramOf) {
        if (Double.isNaN(row.percentileMillis(histogramOf, PERCENTILES[0]).value())) {
            return "";
        }
        return DoubleStream.of(PERCENTILES)
                .map(percent -> row.percentileMillis(histogramOf, percent).value())
                .mapToObj(millis -> formatOrElse(millis < 100 ? "%.2f" : "%,.0f", millis, "–"))
                .collect(Collectors.joining(", "));
    }

    /** Prints a line for each row, with the failures of all its runs. */
    void csv(PrintWriter out) {
        ResultTable<CsvRow> table =
                new ResultTable<CsvRow>()
                        .column("section", line -> line.section().name())
                        .column("name", line -> ResultTable.quoted(line.row().name()))
                        .column("runs", line -> line.row().results().size())
                        .column("offered_per_second", csvCell(VariantSummary::offeredRate))
                        .column("per_second", csvCell(VariantSummary::perSecond))
                        .column("spread", csvCell(VariantSummary::relativeRange))
                        .column("failed_share", csvCell(VariantSummary::failedShare))
                        .column("server_micros", csvCell(VariantSummary::serverMicros))
                        .column("client_micros", csvCell(VariantSummary::generatorMicros));
        addPercentileColumns(table, "read_", ExperimentReport::readLatencies);
        addPercentileColumns(table, "write_", ExperimentReport::writeLatencies);
        addPercentileColumns(table, "", OperationStats::latencies);
        List<CsvRow> lines = new ArrayList<>();
        sections.forEach(
                section -> section.rows().forEach(row -> lines.add(new CsvRow(section, row))));
        table.column("siblings_share", csvCell(VariantSummary::siblingShare))
                .column("failures", line -> ResultTable.quoted(failures(line.row())))
                .printCsv(lines, out);
    }

    private static void addPercentileColumns(
            ResultTable<CsvRow> table,
            String prefix,
            Function<OperationStats, Histogram> histogramOf) {
        table.column(
                        prefix + "p50_ms",
                        csvCell(row -> row.percentileMillis(histogramOf, 50).value()))
                .column(
                        prefix + "p99_ms",
                        csvCell(row -> row.percentileMillis(histogramOf, 99).value()))
                .column(
                        prefix + "p999_ms",
                        csvCell(row -> row.percentileMillis(histogramOf, 99.9).value()));
    }

    private static Function<CsvRow, String> csvCell(ToDoubleFunction<VariantSummary> metric) {
        return line -> formatOrElse("%.4f", metric.applyAsDouble(line.row()), "");
    }

    private static String failures(VariantSummary row) {
        return row.failures().entrySet().stream()
                .map(failure -> failure.getKey() + ": " + failure.getValue())
                .collect(Collectors.joining("; "));
    }
}
