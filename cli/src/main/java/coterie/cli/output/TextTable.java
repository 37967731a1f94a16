package coterie.cli.output;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Formats rows as a text table. Each column is as wide as its widest cell. */
public final class TextTable<T> {

    private final List<T> rows;
    private final List<StringBuilder> lines;

    public TextTable(List<T> rows) {
        this.rows = rows;
        this.lines = Stream.generate(StringBuilder::new).limit(rows.size() + 1L).toList();
    }

    /** Adds a column. A null cell is shown as a dash. */
    public TextTable<T> column(String heading, Function<T, @Nullable Object> cell) {
        List<String> cells = new ArrayList<>(List.of(heading));
        rows.forEach(row -> cells.add(Objects.toString(cell.apply(row), "-")));
        int width = cells.stream().mapToInt(String::length).max().orElseThrow() + 2;
        for (int i = 0; i < cells.size(); i++) {
            lines.get(i).append(cells.get(i)).repeat(' ', width - cells.get(i).length());
        }
        return this;
    }

    public List<String> lines() {
        return lines.stream().map(line -> line.toString().stripTrailing()).toList();
    }
}
