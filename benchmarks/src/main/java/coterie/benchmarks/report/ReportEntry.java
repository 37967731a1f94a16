package coterie.benchmarks.report;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * One benchmark of the report: a command that writes {@code NAME.md} and {@code NAME.csv}.
 *
 * @param name the base name of its files
 * @param title the heading above its charts
 * @param description the question that it answers, as a sentence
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
     * All of them, in the order in which they are measured.
     *
     * @param isShort measures less of each, and roughly
     */
    static List<ReportEntry> all(boolean isShort) {
        return List.of(
                subcommandEntry(
                        "prices",
                        "The price list",
                        "What each choice of N, R and W costs, on a quiet cluster and on others.",
                        isShort ? 5 : 30,
                        isShort),
                subcommandEntry(
                        "staleness",
                        "Stale reads",
                        "How stale reads are where W+R is not above N, beside what PBS predicts.",
                        isShort ? 3 : 15,
                        isShort),
                subcommandEntry(
                        "parts",
                        "Parts",
                        "What a node's parts cost, and what they allocate.",
                        isShort ? 4 : 15,
                        isShort),
                subcommandEntry(
                        "outside",
                        "The whole system from outside",
                        "What clients get over HTTP: mixes, sizes, many keys, rates up to saturation and"
                                + " beyond, a dead node, and recovery.",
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
                        "What share of a bare HTTP server's reads R = 1 and R = 2 reach, at a node that holds"
                                + " the key.",
                        isShort,
                        "--mix=C --bare --owner-only --compare r=1 r=2"),
                loadTestEntry(
                        "load-mixed",
                        "R and W against each other",
                        "How R and W trade against each other where half of the requests are writes.",
                        isShort,
                        "--mix=A --owner-only --compare r=2,w=2 r=1,w=1 r=1,w=3 r=3,w=1"),
                loadTestEntry(
                        "load-writes",
                        "Only writes",
                        "What waiting for more replicas costs a write, every one of them synced.",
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

    /** A comparison of {@code ./coterie bench} itself, at a cluster of its own. */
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

    /** What follows {@code ./coterie} if its files are to be in a directory. */
    List<String> command(String output) {
        List<String> command = new ArrayList<>(arguments);
        int compareIndex = command.indexOf("--compare"); // takes all words that follow it
        command.add(compareIndex < 0 ? command.size() : compareIndex, "--output=" + output);
        return command;
    }
}
