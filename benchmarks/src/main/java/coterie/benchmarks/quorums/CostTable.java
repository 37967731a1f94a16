package coterie.benchmarks.quorums;

import static coterie.benchmarks.harness.Formats.format;
import static coterie.benchmarks.harness.Formats.formatOrElse;
import static coterie.benchmarks.harness.Formats.percent;

import coterie.benchmarks.harness.ResultTable;
import coterie.benchmarks.harness.Runs;
import coterie.benchmarks.quorums.CostCase.Request;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Prints the measured request costs as Markdown and CSV. */
final class CostTable {

    /** A row of a Markdown table: one setting, with its read and its write. */
    private record Row(String name, boolean overlaps, CostCase read, CostCase write) {}

    private final List<CostBenchmarkRunner.Section> sections;
    private final Map<CostCase, Runs<RequestCost>> costs;

    CostTable(List<CostBenchmarkRunner.Section> sections, Map<CostCase, Runs<RequestCost>> costs) {
        this.sections = sections;
        this.costs = costs;
    }

    /** Prints a table for each section. */
    void markdown(PrintWriter out) {
        ResultTable<Row> table =
                new ResultTable<Row>()
                        .column("N,R,W", Row::name)
                        .column("W+R>N", row -> row.overlaps() ? "yes" : "no");
        addColumns(table, "reads/s", Row::read);
        addColumns(table, "writes/s", Row::write);
        for (CostBenchmarkRunner.Section section : sections) {
            out.printf("%n**%s, %s**%n%n", section.setup(), lowerCaseName(section.quorum()));
            table.printMarkdown(rows(section), out);
        }
    }

    private static List<Row> rows(CostBenchmarkRunner.Section section) {
        List<Row> rows = new ArrayList<>();
        for (QuorumSetting setting : QuorumSetting.COST_TABLE_SETTINGS) {
            if (setting.isMeasuredOn(section.setup().nodes())) {
                CostCase read = section.caseFor(Request.READ, setting.readQuorum());
                CostCase write = section.caseFor(Request.WRITE, setting.writeQuorum());
                rows.add(new Row(setting.toString(), setting.quorumsOverlap(), read, write));
            }
        }
        for (CostCase.Row row : section.sessionAndStrongRows()) {
            CostCase read = section.caseFor(row.read(), QuorumSize.MAJORITY_OF_THREE);
            rows.add(
                    new Row(
                            row.name(),
                            true,
                            read,
                            section.caseFor(row.write(), QuorumSize.MAJORITY_OF_THREE)));
        }
        return rows;
    }

    private void addColumns(
            ResultTable<Row> table, String heading, Function<Row, CostCase> caseOf) {
        table.column(heading, caseOf.andThen(cell("0", CostTable::throughput)))
                .column("spread", caseOf.andThen(cell(ResultTable.BLANK, CostTable::spread)))
                .column(
                        "p50, p99, p99.9 ms",
                        caseOf.andThen(cell(ResultTable.BLANK, CostTable::latencies)))
                .column("failed", caseOf.andThen(cell("all", CostTable::failed)));
    }

    /**
     * Returns a cell formatter. The cell is blank if its case was not measured, and shows {@code
     * ifAllFailed} if no request succeeded.
     */
    private Function<CostCase, Object> cell(
            Object ifAllFailed, Function<Runs<RequestCost>, String> text) {
        return costCase -> {
            Runs<RequestCost> runs = costs.get(costCase);
            if (runs == null) {
                return ResultTable.BLANK;
            }
            return runs.median(RequestCost::perSecond) <= 0 ? ifAllFailed : text.apply(runs);
        };
    }

    private static String throughput(Runs<RequestCost> runs) {
        return format("%,.0f", runs.median(RequestCost::perSecond));
    }

    private static String spread(Runs<RequestCost> runs) {
        return percent(runs.spread(RequestCost::perSecond));
    }

    private static String latencies(Runs<RequestCost> runs) {
        return Stream.<ToDoubleFunction<RequestCost>>of(
                        RequestCost::p50, RequestCost::p99, RequestCost::p999)
                .map(metric -> formatOrElse("%.2f", runs.medianIfAllMeasured(metric), "–"))
                .collect(Collectors.joining(", "));
    }

    private static String failed(Runs<RequestCost> runs) {
        double share = runs.median(RequestCost::failedShare);
        return share == 0 ? "" : format("%.1f %%", 100 * share);
    }

    /** Prints a line for each case. */
    void csv(PrintWriter out) {
        new ResultTable<CostCase>()
                .column("nodes", costCase -> costCase.setup().nodes())
                .column("links", costCase -> costCase.setup().linkLatency().label())
                .column("fault", costCase -> lowerCaseName(costCase.setup().lastNodeCondition()))
                .column("durability", costCase -> costCase.setup().durability())
                .column("quorum", costCase -> lowerCaseName(costCase.quorum()))
                .column("request", costCase -> costCase.request().label())
                .column("n", costCase -> costCase.quorumSize().n())
                .column("required", costCase -> costCase.quorumSize().required())
                .column("runs", costCase -> runs(costCase).results().size())
                .column(
                        "per_second",
                        "%.1f",
                        costCase -> runs(costCase).median(RequestCost::perSecond))
                .column(
                        "spread",
                        "%.4f",
                        costCase -> runs(costCase).relativeRange(RequestCost::perSecond))
                .column(
                        "failed_share",
                        "%.4f",
                        costCase -> runs(costCase).median(RequestCost::failedShare))
                .column("samples", "%.0f", costCase -> runs(costCase).median(RequestCost::samples))
                .column(
                        "p50_ms",
                        "%.4f",
                        costCase -> runs(costCase).medianIfAllMeasured(RequestCost::p50))
                .column(
                        "p99_ms",
                        "%.4f",
                        costCase -> runs(costCase).medianIfAllMeasured(RequestCost::p99))
                .column(
                        "p999_ms",
                        "%.4f",
                        costCase -> runs(costCase).medianIfAllMeasured(RequestCost::p999))
                .printCsv(costs.keySet(), out);
    }

    private Runs<RequestCost> runs(CostCase costCase) {
        return Objects.requireNonNull(costs.get(costCase));
    }

    private static String lowerCaseName(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }
}
