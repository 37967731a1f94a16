package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;
import static coterie.benchmarks.harness.Formats.number;

import coterie.benchmarks.charts.Chart;
import coterie.benchmarks.harness.ResultTable;
import coterie.benchmarks.load.ClientOperation.Kind;
import coterie.benchmarks.load.OperationStats;
import coterie.benchmarks.load.VariantSummary;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import org.HdrHistogram.Histogram;

/** Renders {@link ExperimentResult}s as Markdown tables, CSV and charts. */
final class OutsideTable {
    private static final double[] PERCENTILES = {50, 99, 99.9};

    private record Line(ExperimentResult section, VariantSummary row) {}

    private final List<ExperimentResult> sections;

    OutsideTable(List<ExperimentResult> sections) {
        this.sections = List.copyOf(sections);
    }

    /** Prints a table for each section. */
    void markdown(PrintWriter out) {
        ResultTable<VariantSummary> table =
                new ResultTable<VariantSummary>()
                        .column("", VariantSummary::name)
                        .column("asked for/s", row -> unlessZero("%,.0f", row.offered()))
                        .column("done/s", "%,.0f", VariantSummary::perSecond)
                        .column("spread", "%.0f %%", row -> 100 * row.spread())
                        .column("failed", row -> unlessZero("%.1f %%", 100 * row.failedShare()))
                        .column("server µs", row -> number("%.1f", row.serverMicros(), ""))
                        .column("client µs", row -> number("%.1f", row.generatorMicros(), ""))
                        .column(
                                "reads: p50, p99, p99.9 ms",
                                row -> latencies(row, OutsideTable::reads))
                        .column(
                                "writes: p50, p99, p99.9 ms",
                                row -> latencies(row, OutsideTable::writes));
        for (ExperimentResult section : sections) {
            out.printf("%n**%s**%n%n", section.title());
            section.remarks().forEach(remark -> out.println("- " + remark));
            out.println();
            table.markdown(section.rows(), out);
        }
    }

    private static Histogram reads(OperationStats tally) {
        return tally.latencies(Kind.READ);
    }

    private static Histogram writes(OperationStats tally) {
        return tally.latencies(Kind.WRITE);
    }

    private static String unlessZero(String pattern, double value) {
        return value == 0 ? "" : format(pattern, value);
    }

    private static String latencies(VariantSummary row, Function<OperationStats, Histogram> kind) {
        if (Double.isNaN(row.millis(kind, PERCENTILES[0]).value())) {
            return "";
        }
        return DoubleStream.of(PERCENTILES)
                .map(percent -> row.millis(kind, percent).value())
                .mapToObj(millis -> number(millis < 100 ? "%.2f" : "%,.0f", millis, "–"))
                .collect(Collectors.joining(", "));
    }

    /** The charts, by the names of their sections. */
    Map<String, Chart> charts() {
        Map<String, Chart> charts = new LinkedHashMap<>();
        for (ExperimentResult section : sections) {
            section.chart().ifPresent(chart -> charts.put(section.name(), chart));
        }
        return charts;
    }

    /** Prints a line for each row, with the failures of all its runs. */
    void csv(PrintWriter out) {
        ResultTable<Line> table =
                new ResultTable<Line>()
                        .column("section", line -> line.section().name())
                        .column("name", line -> ResultTable.quoted(line.row().name()))
                        .column("runs", line -> line.row().results().size())
                        .column("offered_per_second", figure(VariantSummary::offered))
                        .column("per_second", figure(VariantSummary::perSecond))
                        .column("spread", figure(VariantSummary::spread))
                        .column("failed_share", figure(VariantSummary::failedShare))
                        .column("server_micros", figure(VariantSummary::serverMicros))
                        .column("client_micros", figure(VariantSummary::generatorMicros));
        percentiles(table, "read_", OutsideTable::reads);
        percentiles(table, "write_", OutsideTable::writes);
        percentiles(table, "", OperationStats::latencies);
        List<Line> lines = new ArrayList<>();
        sections.forEach(
                section -> section.rows().forEach(row -> lines.add(new Line(section, row))));
        table.column("siblings_share", figure(VariantSummary::siblingShare))
                .column("failures", line -> ResultTable.quoted(failures(line.row())))
                .csv(lines, out);
    }

    private static void percentiles(
            ResultTable<Line> table, String prefix, Function<OperationStats, Histogram> kind) {
        table.column(prefix + "p50_ms", figure(row -> row.millis(kind, 50).value()))
                .column(prefix + "p99_ms", figure(row -> row.millis(kind, 99).value()))
                .column(prefix + "p999_ms", figure(row -> row.millis(kind, 99.9).value()));
    }

    private static Function<Line, String> figure(ToDoubleFunction<VariantSummary> figure) {
        return line -> number("%.4f", figure.applyAsDouble(line.row()), "");
    }

    private static String failures(VariantSummary row) {
        return row.failures().entrySet().stream()
                .map(failure -> failure.getKey() + ": " + failure.getValue())
                .collect(Collectors.joining("; "));
    }
}
