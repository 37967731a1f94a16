package coterie.cli.endtoend.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.manual.ManualPage;
import coterie.ring.await.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Follows the examples of a page in order, on node processes, while a test causes the incidents
 * between them.
 *
 * <p>An example is an {@code sh} block with one command, and a {@code text} block with its output.
 * {@code …} matches a part of a line or, alone, any number of lines. The host 10.0.0.K stands for
 * node K's ports on loopback.
 */
final class Runbook implements AutoCloseable {

    private static final int HOSTS = 7;

    private static final Pattern EXAMPLE =
            Pattern.compile("(?s)```sh\n\\./coterie (.*?)\n```(?:\n\n```text\n(.*?)```)?");

    /** Ids, epochs and sizes differ between runs, and a node's own scrub may repair a row first. */
    private static final Pattern VARYING =
            Pattern.compile(
                    "\\b[0-9a-f]{16}\\b|(?<=epoch )\\d+|[\\d.]+ (bytes|[KM]iB)|\\d+(?= rows| repaired)");

    private static final Pattern FILE =
            Pattern.compile("/backups/.*|/mnt/.*|dump.*|.*jsonl|n\\d\\.(agreement|zip)");

    private record Example(String command, String output) {}

    private final Path directory;
    private final List<Integer> ports = NodeUnderTest.freePorts(2 * HOSTS);
    private final Map<Integer, NodeUnderTest> processes = new TreeMap<>();
    private final Deque<Example> examples = new ArrayDeque<>();
    private String lastOutput = "";

    Runbook(Path directory) throws IOException {
        this.directory = directory;
        for (int node = 1; node <= HOSTS; node++) {
            Files.write(
                    settings(node),
                    List.of(
                            "id: n" + node,
                            "data: " + data(node),
                            "http: " + http(node),
                            "peer: " + peer(node),
                            "storage: {shards: 1}"));
        }
    }

    /** Adds the examples of these sections, all of which the test must then run. */
    void read(String page, String... headings) {
        for (String heading : headings) {
            EXAMPLE.matcher(String.join("\n", ManualPage.named(page).section(heading)))
                    .results()
                    .map(match ->
                            new Example(
                                    match.group(1), Objects.requireNonNullElse(match.group(2), "")))
                    .forEach(examples::add);
        }
    }

    /** Runs the next example on n1. It must begin with {@code name}. */
    void check(String name) {
        check(name, 1, 0);
    }

    /** Runs the next example on a node's machine, and returns its command. */
    String check(String name, int node, int exitStatus) {
        Example example = next(name);
        CliResult result = execute(node, example.command());
        assertThat(normalize(lastOutput)).as(example.command()).matches(pattern(example));
        assertThat(result.status()).as(lastOutput).isEqualTo(exitStatus);
        return example.command();
    }

    /** Repeats the next example, a {@code status}, until it prints what the page shows. */
    void awaitStatus() {
        Example example = next("status");
        Pattern expected = pattern(example);
        try {
            Await.until(
                    example.toString(),
                    () ->
                            execute(1, example.command()).status() == 0
                                    && expected.matcher(normalize(lastOutput)).matches());
        } catch (AssertionError e) {
            throw new AssertionError("status last printed:\n" + lastOutput, e);
        }
    }

    /** Starts nodes with the next example, which shows the output of the first. */
    void serve(int node, int... others) {
        Example example = next("serve");
        launch(node, example.command());
        startAll(example.command(), others);
        assertThat(normalize(asInManual(node, process(node).nextLine()))).matches(pattern(example));
    }

    private Example next(String name) {
        assertThat(examples.element().command()).startsWith(name);
        return examples.remove();
    }

    void bootstrap(int count) {
        int[] nodes = IntStream.rangeClosed(1, count).toArray();
        String members =
                IntStream.of(nodes)
                        .mapToObj(node -> "n" + node + "=" + peer(node))
                        .collect(Collectors.joining(","));
        for (int node : nodes) {
            run(node, "bootstrap --config FILE --partitions 64 --cluster " + members);
        }
        start(nodes);
        awaitSafe();
    }

    void start(int... nodes) {
        startAll("serve --config FILE", nodes);
    }

    /** Starts nodes without waiting until they are ready. */
    void launch(int... nodes) {
        IntStream.of(nodes).forEach(node -> launch(node, "serve --config FILE"));
    }

    void join(int... nodes) {
        startAll("serve --config FILE --join " + peer(1), nodes);
    }

    private void startAll(String command, int... nodes) {
        IntStream.of(nodes).forEach(node -> launch(node, command));
        IntStream.of(nodes)
                .forEach(node -> assertThat(process(node).nextLine()).startsWith("ready "));
    }

    private void launch(int node, String command) {
        processes.put(node, NodeUnderTest.start(directory, arguments(node, command)));
    }

    void stop(int... nodes) {
        IntStream.of(nodes).forEach(node -> process(node).terminate());
        IntStream.of(nodes).forEach(node -> assertThat(process(node).exitStatus()).isZero());
    }

    NodeUnderTest process(int node) {
        return Objects.requireNonNull(processes.get(node));
    }

    /** Also waits for the end of a ring change. */
    void awaitSafe() {
        Await.until(
                "the cluster is safe",
                () ->
                        api().status().change() == null
                                && api().getJson("/v1/cluster/safety")
                                        .path("verdict")
                                        .asString()
                                        .equals("safe"));
    }

    ApiClient api() {
        return new ApiClient("http://" + http(1));
    }

    /** Runs a command that the page does not show. */
    String run(String command) {
        return run(1, command);
    }

    String run(int node, String command) {
        return execute(node, command).assertSuccess().strip();
    }

    CliResult execute(int node, String command) {
        boolean needsUrl = !command.matches("(bootstrap|recover|restore) .*|.* --url .*");
        String[] redirection = command.split(" >", 2);
        if (redirection.length == 2) {
            return executeInto(file(redirection[1]), node, redirection[0]);
        }
        CliResult result =
                CliResult.runInterleaved(
                        arguments(node, needsUrl ? command + " --url http://" + http(1) : command));
        lastOutput = asInManual(node, result.out());
        return result;
    }

    private CliResult executeInto(Path file, int node, String command) {
        CliResult result = CliResult.run(arguments(node, command + " --url http://" + http(1)));
        try {
            Files.writeString(file, result.out());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        lastOutput = asInManual(node, result.err());
        return result;
    }

    private String[] arguments(int node, String command) {
        String local = copyFromLastOutput("--confirm ", copyFromLastOutput("epoch ", command));
        for (int host = 1; host <= HOSTS; host++) {
            local =
                    local.replace("10.0.0." + host + ":8101", http(host))
                            .replace("10.0.0." + host + ":9101", peer(host));
        }
        assertThat(local).doesNotContain("10.0.0.");
        return Stream.of(local.split(" ", -1))
                .map(word ->
                        switch (word) {
                            case "FILE", "/etc/coterie/coterie.yaml" -> settings(node).toString();
                            case "/var/lib/coterie" -> data(node).toString();
                            default -> FILE.matcher(word).matches() ? file(word).toString() : word;
                        })
                .toArray(String[]::new);
    }

    /**
     * Replaces the word after the label with the one that the previous command printed, as the
     * reader would.
     */
    private String copyFromLastOutput(String label, String command) {
        Pattern value = Pattern.compile(label + "\\w+");
        return value.matcher(command)
                .replaceAll(
                        _ -> value.matcher(lastOutput).results().findFirst().orElseThrow().group());
    }

    private String asInManual(int node, String output) {
        String text =
                output.replace(data(node).toString(), "/var/lib/coterie")
                        .replace(file("/backups").toString(), "/backups")
                        .replace(directory + "/", "");
        for (int host = 1; host <= HOSTS; host++) {
            text =
                    text.replace(http(host), "10.0.0." + host + ":8101")
                            .replace(peer(host), "10.0.0." + host + ":9101");
        }
        return text;
    }

    /** Also hides the widths of columns, and which voter leads. */
    private static String normalize(String output) {
        return VARYING.matcher(output.strip())
                        .replaceAll("#")
                        .replace(" leads ", " yes ")
                        .replaceAll(" +", " ")
                + "\n";
    }

    private static Pattern pattern(Example example) {
        return Pattern.compile(
                normalize(example.output())
                        .lines()
                        .map(line ->
                                line.equals("…")
                                        ? "(?s:.*\n)?"
                                        : Pattern.quote(line).replace("…", "\\E.*\\Q") + "\n")
                        .collect(Collectors.joining()));
    }

    /** Where a path of the manual is in this test. */
    Path file(String path) {
        return Path.of(directory.toString(), path);
    }

    Path data(int node) {
        return file("disk" + node + "/data");
    }

    private Path settings(int node) {
        return file("n" + node + ".yaml");
    }

    private String http(int node) {
        return "127.0.0.1:" + ports.get(node - 1);
    }

    private String peer(int node) {
        return "127.0.0.1:" + ports.get(HOSTS + node - 1);
    }

    @Override
    public void close() {
        processes.values().forEach(NodeUnderTest::kill);
        assertThat(examples).as("examples that were not run").isEmpty();
    }
}
