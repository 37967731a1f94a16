package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.harness.ResultTable;
import coterie.benchmarks.load.OperationStats;
import coterie.benchmarks.load.RunResult;
import coterie.benchmarks.load.VariantSummary;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/** The table of {@link SickNodeExperiment}. */
record SickNodeReport(List<Sample> samples) {
    static final String HEALTHY_NODES = "healthy";
    static final String ALL_NODES = "all nodes";

    /** The 99.9th percentile that the Dynamo paper sets as its goal. */
    private static final Duration SLOW = Duration.ofMillis(300);

    /** The requests to one system during one event, through the nodes that the scope names. */
    record Sample(
            NodeEvent event,
            SickSystem system,
            String scope,
            double seconds,
            OperationStats stats) {
        String describe() {
            return format(
                    "%s, %s: %s in %.0f s %s",
                    event,
                    heading(),
                    counts(),
                    seconds,
                    stats.failed() == 0 ? "" : stats.failures());
        }

        private String heading() {
            return system.title + ", " + scope;
        }

        private long total() {
            return stats.succeeded() + stats.failed();
        }

        private long failedOrSlow() {
            return stats.withTimeout(SLOW, "slow").failed();
        }

        private String counts() {
            return format(
                    "%,d + %,d of %,d", stats.failed(), failedOrSlow() - stats.failed(), total());
        }

        private VariantSummary summary() {
            VariantSummary row = new VariantSummary(event + ", " + heading(), total() / seconds);
            row.add(new RunResult(row.name(), 1, seconds, stats, Double.NaN, Double.NaN));
            return row;
        }
    }

    ExperimentResult result(String title) {
        String legend =
                "a cell counts the requests that failed + those that succeeded after over 300 ms";
        List<String> lines = new ArrayList<>(List.of(legend));

        if (find(NodeEvent.CALM, sample -> sample.failedOrSlow() > 0).isPresent()) {
            lines.add("requests failed or were slow without a fault: lower --rate");
        }
        return new ExperimentResult(
                "sick",
                title,
                lines,
                samples.stream().map(Sample::summary).toList(),
                Optional.of(table()));
    }

    private String table() {
        ResultTable<NodeEvent> table = new ResultTable<NodeEvent>().column("Event", event -> event);
        for (String heading : distinct(Sample::heading)) {
            table.column(
                    heading,
                    event ->
                            find(event, sample -> sample.heading().equals(heading))
                                    .map(Sample::counts)
                                    .orElse("–"));
        }
        StringWriter text = new StringWriter();
        table.printMarkdown(distinct(Sample::event), new PrintWriter(text));
        return text.toString();
    }

    private Optional<Sample> find(NodeEvent event, Predicate<Sample> inColumn) {
        return samples.stream()
                .filter(sample -> sample.event() == event)
                .filter(inColumn)
                .findFirst();
    }

    private <T> List<T> distinct(Function<Sample, T> property) {
        return samples.stream().map(property).distinct().toList();
    }
}
