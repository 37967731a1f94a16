package coterie.benchmarks.components;

import static coterie.benchmarks.harness.Formats.format;
import static coterie.benchmarks.harness.Formats.number;

import coterie.benchmarks.harness.ResultTable;
import coterie.benchmarks.harness.Runs;
import java.io.PrintWriter;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/** Prints the results of each {@link ComponentCase} as a Markdown table and as CSV. */
record PartsTable(Map<ComponentCase, Runs<ComponentCase.Figure>> figures) {
    void markdown(PrintWriter out) {
        out.println();
        new ResultTable<ComponentCase>()
                .column("part", ComponentCase::name)
                .column("with", part -> with(part, ", "))
                .column("each takes", part -> time(runs(part).median(ComponentCase.Figure::nanos)))
                .column(
                        "spread",
                        "%.0f %%",
                        part -> 100 * runs(part).spread(ComponentCase.Figure::nanos))
                .column("allocates, B", part -> number("%,.0f", bytes(part), "–"))
                .markdown(figures.keySet(), out);
    }

    void csv(PrintWriter out) {
        new ResultTable<ComponentCase>()
                .column("part", ComponentCase::name)
                .column("with", part -> with(part, " "))
                .column("runs", part -> runs(part).results().size())
                .column("nanos", "%.2f", part -> runs(part).median(ComponentCase.Figure::nanos))
                .column("spread", "%.4f", part -> runs(part).spread(ComponentCase.Figure::nanos))
                .column("allocated_bytes", "%.1f", this::bytes)
                .csv(figures.keySet(), out);
    }

    private Runs<ComponentCase.Figure> runs(ComponentCase part) {
        return Objects.requireNonNull(figures.get(part));
    }

    private double bytes(ComponentCase part) {
        return runs(part).median(ComponentCase.Figure::bytes);
    }

    private static String time(double nanos) {
        return nanos < 1e3 ? format("%.1f ns", nanos) : format("%.1f µs", nanos / 1e3);
    }

    private static String with(ComponentCase part, String between) {
        return part.parameters().entrySet().stream()
                .map(parameter -> parameter.getKey() + "=" + parameter.getValue())
                .collect(Collectors.joining(between));
    }
}
