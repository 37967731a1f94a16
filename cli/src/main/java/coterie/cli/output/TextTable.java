package coterie.cli.output;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Formats rows as a text table, with at least two spaces between the cells of a row. */
public final class TextTable<T> {

    /** A name is never shortened to less than this. */
    static final int MIN_NAME_WIDTH = 16;

    /** In {@link #lines()}, a longer name moves only the rest of its own row. */
    static final int MAX_ALIGNED_NAME_WIDTH = 48;

    private static final String GAP = "  ";
    private static final String ELLIPSIS = "...";

    private enum Kind {
        TEXT,
        NAME,
        NUMBER
    }

    private record Column(Kind kind, List<String> cells) {
        int width(int maxCellLength) {
            return cells.stream()
                    .mapToInt(String::length)
                    .filter(length -> kind != Kind.NAME || length <= maxCellLength)
                    .max()
                    .orElseThrow();
        }

        int width() {
            return width(Integer.MAX_VALUE);
        }

        Column padded(int width) {
            return new Column(kind, cells.stream().map(cell -> pad(cell, width)).toList());
        }

        private String pad(String cell, int width) {
            String padding = " ".repeat(Math.max(0, width - cell.length()));
            return kind == Kind.NUMBER ? padding + cell : cell + padding;
        }

        Column shortened(int maxNameWidth) {
            return kind == Kind.NAME
                    ? new Column(
                            kind, cells.stream().map(cell -> shorten(cell, maxNameWidth)).toList())
                    : this;
        }
    }

    private final List<T> rows;
    private final List<Column> columns = new ArrayList<>();

    public TextTable(List<T> rows) {
        this.rows = rows;
    }

    /** Adds a column that is as wide as its widest cell. A null cell is shown as a dash. */
    public TextTable<T> column(String heading, Function<T, @Nullable Object> cell) {
        return add(Kind.TEXT, heading, cell);
    }

    /** Adds a right-aligned column. */
    public TextTable<T> numberColumn(String heading, Function<T, @Nullable Object> cell) {
        return add(Kind.NUMBER, heading, cell);
    }

    /** Adds a column of names that users have chosen, which may be longer than a line. */
    public TextTable<T> nameColumn(String heading, Function<T, @Nullable Object> cell) {
        return add(Kind.NAME, heading, cell);
    }

    private TextTable<T> add(Kind kind, String heading, Function<T, @Nullable Object> cell) {
        List<String> cells = new ArrayList<>(List.of(heading));
        rows.forEach(row -> cells.add(Objects.toString(cell.apply(row), "-")));
        columns.add(new Column(kind, cells));
        return this;
    }

    /** The table with every cell in full. */
    public List<String> lines() {
        return join(
                columns.stream()
                        .map(column -> column.padded(column.width(MAX_ALIGNED_NAME_WIDTH)))
                        .toList());
    }

    /** The table with its longest names shortened, as far as that helps it to fit the width. */
    public List<String> linesWithin(int width) {
        int nameWidth = columns.stream().mapToInt(Column::width).max().orElse(0);
        while (nameWidth > MIN_NAME_WIDTH && widthWith(nameWidth) > width) {
            nameWidth--;
        }
        int maxNameWidth = nameWidth;
        return join(
                columns.stream()
                        .map(column -> column.shortened(maxNameWidth))
                        .map(column -> column.padded(column.width()))
                        .toList());
    }

    /** Whether {@link #linesWithin} shortens a name. */
    public boolean isShortenedWithin(int width) {
        return widthWith(Integer.MAX_VALUE) > Math.max(width, widthWith(MIN_NAME_WIDTH));
    }

    private int widthWith(int maxNameWidth) {
        return GAP.length() * (columns.size() - 1)
                + columns.stream()
                        .mapToInt(column ->
                                column.kind == Kind.NAME
                                        ? Math.min(column.width(), maxNameWidth)
                                        : column.width())
                        .sum();
    }

    /** Keeps both ends, because related keys often share a prefix. */
    private static String shorten(String name, int width) {
        if (name.length() <= width) {
            return name;
        }
        int kept = width - ELLIPSIS.length();
        int headEnd = kept / 2;
        int tailStart = name.length() - (kept - headEnd);
        return name.substring(0, headEnd - (Character.isLowSurrogate(name.charAt(headEnd)) ? 1 : 0))
                + ELLIPSIS
                + name.substring(
                        tailStart + (Character.isLowSurrogate(name.charAt(tailStart)) ? 1 : 0));
    }

    private List<String> join(List<Column> padded) {
        return IntStream.rangeClosed(0, rows.size())
                .mapToObj(row ->
                        padded.stream()
                                .map(column -> column.cells.get(row))
                                .collect(Collectors.joining(GAP))
                                .stripTrailing())
                .toList();
    }
}
