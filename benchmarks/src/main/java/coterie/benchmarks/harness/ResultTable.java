package coterie.benchmarks.harness;

import static coterie.benchmarks.harness.Formats.format;

import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * A list of declared columns that prints rows as Markdown, CSV or aligned text.
 *
 * @param <R> the type of a row
 */
public final class ResultTable<R> {

    private record Column<R>(String heading, int width, String pattern, Function<R, ?> value) {
        String cell(R row) {
            return format(pattern, value.apply(row));
        }

        String markdown(R row) {
            return " " + cell(row) + " |";
        }

        String pad(String text) {
            return format("%" + width + "s", text);
        }
    }

    private final List<Column<R>> columns = new ArrayList<>();

    /** Adds a column whose values are printed as they are. */
    public ResultTable<R> column(String heading, Function<R, ?> value) {
        return column(heading, "%s", value);
    }

    /** Adds a column whose values are printed with a {@link java.util.Formatter} pattern. */
    public ResultTable<R> column(String heading, String pattern, Function<R, ?> value) {
        return column(heading, 1, pattern, value);
    }

    /** Adds a column with a minimum width in aligned text. A negative width aligns it left. */
    public ResultTable<R> column(String heading, int width, String pattern, Function<R, ?> value) {
        columns.add(new Column<>(heading, width, pattern, value));
        return this;
    }

    public void printMarkdown(Iterable<R> rows, PrintWriter out) {
        out.println(
                "|"
                        + join(
                                "",
                                column ->
                                        column.heading().isEmpty()
                                                ? " |"
                                                : " " + column.heading() + " |"));
        out.println("|" + " --- |".repeat(columns.size()));
        rows.forEach(row -> out.println("|" + join("", column -> column.markdown(row))));
        out.flush();
    }

    /** Prints CSV. A column whose values may contain commas must use {@link #quoted}. */
    public void printCsv(Iterable<R> rows, PrintWriter out) {
        out.println(join(",", Column::heading));
        rows.forEach(row -> out.println(join(",", column -> column.cell(row))));
        out.flush();
    }

    /** Quotes a CSV field as in RFC 4180. */
    public static String quoted(String text) {
        return '"' + text.replace("\"", "\"\"") + '"';
    }

    /** Prints aligned text. */
    public void printText(Iterable<R> rows, PrintWriter out) {
        out.println(join(" ", column -> column.pad(column.heading())));
        rows.forEach(row -> out.println(join(" ", column -> column.pad(column.cell(row)))));
        out.flush();
    }

    private String join(String separator, Function<Column<R>, String> text) {
        return columns.stream().map(text).collect(Collectors.joining(separator));
    }
}
