package coterie.benchmarks.prices;

import static coterie.benchmarks.harness.Formats.format;
import static coterie.benchmarks.harness.Formats.number;

import coterie.benchmarks.harness.Runs;
import coterie.benchmarks.harness.Table;
import coterie.benchmarks.prices.Case.Request;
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
final class PriceTable {

    /** A row of a Markdown table: one setting, with its read and its write. */
    private record Row(String name, boolean overlaps, Case read, Case write) {}

    private final List<PriceList.Part> parts;
    private final Map<Case, Runs<Price>> prices;

    PriceTable(List<PriceList.Part> parts, Map<Case, Runs<Price>> prices) {
        this.parts = parts;
        this.prices = prices;
    }

    /** A table for each part. */
    void markdown(PrintWriter out) {
        Table<Row> table =
                new Table<Row>()
                        .column("N,R,W", Row::name)
                        .column("W+R>N", row -> row.overlaps() ? "yes" : "no");
        columns(table, "reads/s", Row::read);
        columns(table, "writes/s", Row::write);
        for (PriceList.Part part : parts) {
            out.printf("%n**%s, %s**%n%n", part.shape(), lower(part.quorum()));
            table.markdown(rows(part), out);
        }
    }

    private static List<Row> rows(PriceList.Part part) {
        List<Row> rows = new ArrayList<>();
        for (Choice choice : Choice.LISTED) {
            if (choice.belongsTo(part.shape().nodes())) {
                Case read = part.of(Request.READ, choice.read());
                Case write = part.of(Request.WRITE, choice.write());
                rows.add(new Row(choice.toString(), choice.overlaps(), read, write));
            }
        }
        for (Case.Row row : part.namedRows()) {
            Case read = part.of(row.read(), Need.STRONG);
            rows.add(new Row(row.name(), true, read, part.of(row.write(), Need.STRONG)));
        }
        return rows;
    }

    private void columns(Table<Row> table, String heading, Function<Row, Case> side) {
        table.column(heading, side.andThen(cell("0", PriceTable::throughput)))
                .column("spread", side.andThen(cell(Table.BLANK, PriceTable::spread)))
                .column(
                        "p50, p99, p99.9 ms",
                        side.andThen(cell(Table.BLANK, PriceTable::latencies)))
                .column("failed", side.andThen(cell("all", PriceTable::failed)));
    }

    /** A cell that is blank if its case was not measured, and fixed if no request succeeded. */
    private Function<Case, Object> cell(Object ifAllFailed, Function<Runs<Price>, String> text) {
        return one -> {
            Runs<Price> runs = prices.get(one);
            if (runs == null) {
                return Table.BLANK;
            }
            return runs.median(Price::perSecond) <= 0 ? ifAllFailed : text.apply(runs);
        };
    }

    private static String throughput(Runs<Price> runs) {
        return format("%,.0f", runs.median(Price::perSecond));
    }

    private static String spread(Runs<Price> runs) {
        return format("%.0f %%", 100 * runs.spread(Price::perSecond));
    }

    private static String latencies(Runs<Price> runs) {
        return Stream.<ToDoubleFunction<Price>>of(Price::p50, Price::p99, Price::p999)
                .map(figure -> number("%.2f", runs.strictMedian(figure), "–"))
                .collect(Collectors.joining(", "));
    }

    private static String failed(Runs<Price> runs) {
        double share = runs.median(Price::failedShare);
        return share == 0 ? "" : format("%.1f %%", 100 * share);
    }

    /** Prints a line for each case. */
    void csv(PrintWriter out) {
        new Table<Case>()
                .column("nodes", one -> one.shape().nodes())
                .column("links", one -> one.shape().links().label())
                .column("fault", one -> lower(one.shape().fault()))
                .column("durability", one -> one.shape().durability())
                .column("quorum", one -> lower(one.quorum()))
                .column("request", one -> one.request().label())
                .column("n", one -> one.need().n())
                .column("required", one -> one.need().required())
                .column("runs", one -> runs(one).results().size())
                .column("per_second", "%.1f", one -> runs(one).median(Price::perSecond))
                .column("spread", "%.4f", one -> runs(one).spread(Price::perSecond))
                .column("failed_share", "%.4f", one -> runs(one).median(Price::failedShare))
                .column("samples", "%.0f", one -> runs(one).median(Price::samples))
                .column("p50_ms", "%.4f", one -> runs(one).strictMedian(Price::p50))
                .column("p99_ms", "%.4f", one -> runs(one).strictMedian(Price::p99))
                .column("p999_ms", "%.4f", one -> runs(one).strictMedian(Price::p999))
                .csv(prices.keySet(), out);
    }

    private Runs<Price> runs(Case one) {
        return Objects.requireNonNull(prices.get(one));
    }

    private static String lower(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }
}
