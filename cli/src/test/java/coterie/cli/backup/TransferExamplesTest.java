package coterie.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.TestTables;
import coterie.config.SettingSources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands whose output the pages on backups, exports and upgrades show. Unlike the pages
 * of {@code DocumentationExamplesTest}, they use several clusters.
 */
@Tag("ci")
class TransferExamplesTest {

    private static final Path ROOT = Path.of(System.getProperty("coterie.root"));
    private static final Pattern EXAMPLE =
            Pattern.compile("```sh\n([^`]*)```\n\n```text\n([^`]*)```");

    /** Only a busy machine makes a command report a retry or pending hints. */
    private static final Pattern WARNING = Pattern.compile("(?m)^coterie: warning: .*\n");

    @TempDir private Path directory;

    @Test
    void backupExamplesRunAsDocumented() throws Exception {
        try (EmbeddedCluster source = start("source", 3);
                EmbeddedCluster target = start("target", 1);
                EmbeddedCluster drill = start("drill", 1)) {
            loadCities(source);
            runExamples(
                    "backup",
                    source,
                    Map.of(
                            "http://10.0.1.1:8101",
                            target.url(0),
                            "http://127.0.0.1:8201",
                            drill.url(0)));
            source.run(0, "get", "cities", "2657896").assertSuccess();
        }
    }

    @Test
    void exportExamplesRunAsDocumented() throws Exception {
        try (EmbeddedCluster source = start("source", 3);
                EmbeddedCluster target = start("target", 1)) {
            loadCities(source);
            for (int node = 0; node < 3; node++) {
                source.run(node, "backup", directory.resolve("n" + (node + 1) + ".zip"))
                        .assertSuccess();
            }
            runExamples("export", source, Map.of("http://10.0.1.1:8101", target.url(0)));
        }
    }

    @Test
    void upgradeExamplesRunAsDocumented() throws Exception {
        try (EmbeddedCluster cluster = start("cluster", 1)) {
            runExamples("upgrading", cluster, Map.of());
        }
    }

    private EmbeddedCluster start(String name, int nodes) throws Exception {
        return new EmbeddedCluster(directory.resolve(name), nodes, new SettingSources())
                .awaitClusterId();
    }

    private static void loadCities(EmbeddedCluster cluster) {
        cluster.run(
                        0,
                        "import",
                        "cities",
                        ROOT.resolve("samples/cities.ndjson"),
                        "--key-field=id",
                        "--w=all")
                .assertSuccess();
    }

    private void runExamples(String page, EmbeddedCluster cluster, Map<String, String> urls)
            throws IOException {
        List<MatchResult> examples =
                EXAMPLE.matcher(Files.readString(ROOT.resolve("docs/" + page + ".md")))
                        .results()
                        .toList();
        assertThat(examples).isNotEmpty();
        for (MatchResult example : examples) {
            if (example.group(1).contains("--table orders")) {
                TestTables.create(cluster.api(0), "orders", 3);
                TestTables.create(cluster.api(0), "orders-copy", 0);
            }
            StringBuilder output = new StringBuilder();
            for (String command : example.group(1).lines().toList()) {
                CliResult result = run(command, cluster, urls);
                assertThat(result.status())
                        .as("%s%n%s", command, result.err())
                        .isEqualTo(example.group(2).contains("coterie: ") ? 1 : 0);
                output.append(WARNING.matcher(result.err()).replaceAll("")).append(result.out());
            }
            String expected =
                    Stream.of(normalize(example.group(2)).split("…", -1))
                            .map(Pattern::quote)
                            .collect(Collectors.joining(".*?", "(?s)", ""));
            assertThat(normalize(output.toString())).as(example.group(1)).matches(expected);
        }
    }

    /** The widths of a table's columns depend on the paths. */
    private String normalize(String output) {
        return output.replace(directory + "/backups", "/backups")
                .replace(directory + "/", "")
                .replaceAll(" +", " ")
                .strip();
    }

    private CliResult run(String command, EmbeddedCluster cluster, Map<String, String> urls)
            throws IOException {
        String[] redirection = command.split(" > ", 2);
        List<String> arguments = new ArrayList<>();
        for (String word : redirection[0].substring("./coterie ".length()).split(" ", -1)) {
            if (word.contains("://")) {
                assertThat(urls).as("the test's own clusters").containsKey(word);
            }
            arguments.add(urls.getOrDefault(word, relocate(word)));
        }
        if (!arguments.contains("--url")) {
            arguments.add("--url=" + cluster.url(0));
        }
        if (arguments.contains("restore-all")) {
            arguments.add("--work=" + directory.resolve("work"));
        }
        CliResult result = CliResult.run(arguments.toArray(String[]::new));
        if (redirection.length == 1) {
            return result;
        }
        Files.writeString(directory.resolve(redirection[1]), result.out());
        return new CliResult(result.status(), "", result.err());
    }

    private String relocate(String word) {
        if (word.startsWith("samples/")) {
            return ROOT.resolve(word).toString();
        }
        return word.matches("/.*|dump.*|.*\\.(zip|jsonl)")
                ? Path.of(directory.toString(), word).toString()
                : word;
    }
}
