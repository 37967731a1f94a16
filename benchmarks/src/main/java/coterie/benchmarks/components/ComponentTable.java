package coterie.benchmarks.components;

import static coterie.benchmarks.harness.Formats.format;
import static coterie.benchmarks.harness.Formats.formatOrElse;
import static coterie.benchmarks.harness.Formats.percent;

import coterie.benchmarks.harness.ResultTable;
import coterie.benchmarks.harness.Runs;
import java.io.PrintWriter;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/** Prints the results of each {@link ComponentCase} as a Markdown table and as CSV. */
record ComponentTable(Map<ComponentCase, Runs<ComponentCase.Cost>> costs) {
    void markdown(PrintWriter out) {
        out.println();
        new ResultTable<ComponentCase>()
                .column("part", ComponentCase::name)
                .column("with", component -> formatParameters(component, ", "))
                .column(
                        "each takes",
                        component -> formatTime(runs(component).median(ComponentCase.Cost::nanos)))
                .column("spread", component -> percent(spread(component)))
                .column(
                        "allocates, B",
                        component -> formatOrElse("%,.0f", allocatedBytes(component), "–"))
                .printMarkdown(costs.keySet(), out);
    }

    void csv(PrintWriter out) {
        new ResultTable<ComponentCase>()
                .column("part", ComponentCase::name)
                .column("with", component -> formatParameters(component, " "))
                .column("runs", component -> runs(component).results().size())
                .column(
                        "nanos",
                        "%.2f",
                        component -> runs(component).median(ComponentCase.Cost::nanos))
                .column(
                        "spread",
                        "%.4f",
                        component -> runs(component).relativeRange(ComponentCase.Cost::nanos))
                .column("allocated_bytes", "%.1f", this::allocatedBytes)
                .printCsv(costs.keySet(), out);
    }

    private Runs<ComponentCase.Cost> runs(ComponentCase component) {
        return Objects.requireNonNull(costs.get(component));
    }

    private double spread(ComponentCase component) {
        return runs(component).spread(ComponentCase.Cost::nanos);
    }

    private double allocatedBytes(ComponentCase component) {
        return runs(component).median(ComponentCase.Cost::bytes);
    }

    private static String formatTime(double nanos) {
        return nanos < 1e3 ? format("%.1f ns", nanos) : format("%.1f µs", nanos / 1e3);
    }

    private static String formatParameters(ComponentCase component, String separator) {
        return component.parameters().entrySet().stream()
                .map(parameter -> parameter.getKey() + "=" + parameter.getValue())
                .collect(Collectors.joining(separator));
    }
}
