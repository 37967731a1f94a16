package coterie.benchmarks.quorums;

import static coterie.benchmarks.harness.Formats.format;
import static coterie.benchmarks.harness.Formats.number;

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

    private final List<CostBenchmarkRunner.Part> parts;
    private final Map<CostCase, Runs<RequestCost>> prices;

    CostTable(List<CostBenchmarkRunner.Part> parts, Map<CostCase, Runs<RequestCost>> prices) {
        this.parts = parts;
        this.prices = prices;
    }

    /** A table for each part. */
    void markdown(PrintWriter out) {
        ResultTable<Row> table =
                new ResultTable<Row>()
                        .column("N,R,W", Row::name)
                        .column("W+R>N", row -> row.overlaps() ? "yes" : "no");
        columns(table, "reads/s", Row::read);
        columns(table, "writes/s", Row::write);
        for (CostBenchmarkRunner.Part part : parts) {
            out.printf("%n**%s, %s**%n%n", part.shape(), lower(part.quorum()));
            table.markdown(rows(part), out);
        }
    }

    private static List<Row> rows(CostBenchmarkRunner.Part part) {
        List<Row> rows = new ArrayList<>();
        for (QuorumSetting choice : QuorumSetting.LISTED) {
            if (choice.belongsTo(part.shape().nodes())) {
                CostCase read = part.of(Request.READ, choice.read());
                CostCase write = part.of(Request.WRITE, choice.write());
                rows.add(new Row(choice.toString(), choice.overlaps(), read, write));
            }
        }
        for (CostCase.Row row : part.namedRows()) {
            CostCase read = part.of(row.read(), QuorumSize.STRONG);
            rows.add(new Row(row.name(), true, read, part.of(row.write(), QuorumSize.STRONG)));
        }
        return rows;
    }

    private void columns(ResultTable<Row> table, String heading, Function<Row, CostCase> side) {
        table.column(heading, side.andThen(cell("0", CostTable::throughput)))
                .column("spread", side.andThen(cell(ResultTable.BLANK, CostTable::spread)))
                .column(
                        "p50, p99, p99.9 ms",
                        side.andThen(cell(ResultTable.BLANK, CostTable::latencies)))
                .column("failed", side.andThen(cell("all", CostTable::failed)));
    }

    /** A cell that is blank if its case was not measured, and fixed if no request succeeded. */
    private Function<CostCase, Object> cell(
            Object ifAllFailed, Function<Runs<RequestCost>, String> text) {
        return one -> {
            Runs<RequestCost> runs = prices.get(one);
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
        return format("%.0f %%", 100 * runs.spread(RequestCost::perSecond));
    }

    private static String latencies(Runs<RequestCost> runs) {
        return Stream.<ToDoubleFunction<RequestCost>>of(
                        RequestCost::p50, RequestCost::p99, RequestCost::p999)
                .map(figure -> number("%.2f", runs.strictMedian(figure), "–"))
                .collect(Collectors.joining(", "));
    }

    private static String failed(Runs<RequestCost> runs) {
        double share = runs.median(RequestCost::failedShare);
        return share == 0 ? "" : format("%.1f %%", 100 * share);
    }

    /** Prints a line for each case. */
    void csv(PrintWriter out) {
        new ResultTable<CostCase>()
                .column("nodes", one -> one.shape().nodes())
                .column("links", one -> one.shape().links().label())
                .column("fault", one -> lower(one.shape().fault()))
                .column("durability", one -> one.shape().durability())
                .column("quorum", one -> lower(one.quorum()))
                .column("request", one -> one.request().label())
                .column("n", one -> one.need().n())
                .column("required", one -> one.need().required())
                .column("runs", one -> runs(one).results().size())
                .column("per_second", "%.1f", one -> runs(one).median(RequestCost::perSecond))
                .column("spread", "%.4f", one -> runs(one).spread(RequestCost::perSecond))
                .column("failed_share", "%.4f", one -> runs(one).median(RequestCost::failedShare))
                .column("samples", "%.0f", one -> runs(one).median(RequestCost::samples))
                .column("p50_ms", "%.4f", one -> runs(one).strictMedian(RequestCost::p50))
                .column("p99_ms", "%.4f", one -> runs(one).strictMedian(RequestCost::p99))
                .column("p999_ms", "%.4f", one -> runs(one).strictMedian(RequestCost::p999))
                .csv(prices.keySet(), out);
    }

    private Runs<RequestCost> runs(CostCase one) {
        return Objects.requireNonNull(prices.get(one));
    }

    private static String lower(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }
}
