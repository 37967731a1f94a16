package coterie.benchmarks.report;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * One benchmark of the report: a command that writes {@code NAME.md} and {@code NAME.csv}.
 *
 * @param name the base name of its files
 * @param title the heading above its charts
 * @param description what it measures, for the index page
 * @param arguments the arguments of {@code ./coterie}, without the output location
 * @param estimatedDuration its expected duration, if none has been measured yet
 */
record ReportEntry(
        String name,
        String title,
        String description,
        List<String> arguments,
        Duration estimatedDuration) {

    ReportEntry {
        arguments = List.copyOf(arguments);
    }

    /**
     * Returns all benchmarks, in the order in which they run.
     *
     * @param isShort whether to take shorter, less precise measurements
     */
    static List<ReportEntry> all(boolean isShort) {
        return List.of(
                subcommandEntry(
                        "prices",
                        "Request costs",
                        "The cost of each choice of N, R and W, with and without faults.",
                        isShort ? 5 : 30,
                        isShort),
                subcommandEntry(
                        "staleness",
                        "Stale reads",
                        "Stale reads when W+R is at most N, compared with the"
                                + " Probabilistically Bounded Staleness (PBS) model.",
                        isShort ? 3 : 15,
                        isShort),
                subcommandEntry(
                        "parts",
                        "Components",
                        "The time and allocations per operation of a node's components.",
                        isShort ? 4 : 15,
                        isShort),
                subcommandEntry(
                        "outside",
                        "End-to-end performance",
                        "Performance over HTTP by request mix, value size, key count and rate,"
                                + " and during overload, node failure and recovery.",
                        isShort ? 12 : 55,
                        isShort),
                subcommandEntry(
                        "growth",
                        "Growth",
                        "How the cost of a request grows with keys, siblings, sizes, nodes and partitions.",
                        isShort ? 7 : 40,
                        isShort),
                loadTestEntry(
                        "load-reads",
                        "Reads and the bare server",
                        "Read throughput at R = 1 and R = 2, relative to a bare HTTP server."
                                + " Each request goes to a replica of its key.",
                        isShort,
                        "--mix=C --bare --owner-only --compare r=1 r=2"),
                loadTestEntry(
                        "load-mixed",
                        "Read and write quorums",
                        "The trade-off between R and W with 50% writes.",
                        isShort,
                        "--mix=A --owner-only --compare r=2,w=2 r=1,w=1 r=1,w=3 r=3,w=1"),
                loadTestEntry(
                        "load-writes",
                        "Only writes",
                        "The cost of synced writes at W = 1, 2 and 3.",
                        isShort,
                        "--mix=W --bucket=w --distribution=uniform --owner-only"
                                + " --compare w=1 w=2 w=3"));
    }

    private static ReportEntry subcommandEntry(
            String name, String title, String description, int minutes, boolean isShort) {
        List<String> arguments = new ArrayList<>(List.of("bench", name));
        if (isShort) {
            arguments.add("--short");
        }
        return new ReportEntry(name, title, description, arguments, Duration.ofMinutes(minutes));
    }

    /**
     * Returns an entry that runs the load test of {@code ./coterie bench} on its own dev cluster.
     */
    private static ReportEntry loadTestEntry(
            String name, String title, String description, boolean isShort, String options) {
        List<String> arguments = new ArrayList<>(List.of("bench", "--dev", "--name=" + name));
        arguments.addAll(
                isShort
                        ? List.of("--keys=5000", "--seconds=2", "--warmup=2", "--runs=3")
                        : List.of("--keys=50000", "--seconds=8", "--warmup=8", "--runs=3"));
        arguments.addAll(List.of(options.split(" ", -1)));
        return new ReportEntry(
                name, title, description, arguments, Duration.ofMinutes(isShort ? 1 : 4));
    }

    /** Returns the arguments of {@code ./coterie}, including the output directory. */
    List<String> command(String output) {
        List<String> command = new ArrayList<>(arguments);
        int compareIndex = command.indexOf("--compare"); // --compare consumes all later arguments
        command.add(compareIndex < 0 ? command.size() : compareIndex, "--output=" + output);
        return command;
    }
}
