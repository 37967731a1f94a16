package coterie.packaging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.client.Coterie;
import coterie.client.Request;
import coterie.config.Settings;
import coterie.server.HostContext;
import coterie.server.local.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.dataformat.yaml.YAMLMapper;

/** Checks the alerts and the dashboard against the metrics of a running node, and the manual. */
@Tag("ci")
class MonitoringTest {

    @TempDir private static Path directory;
    private static String metrics = "";

    @BeforeAll
    static void scrape() throws Exception {
        LocalCluster cluster =
                new LocalCluster(
                        2,
                        0,
                        directory,
                        Settings.defaults(),
                        new HostContext(
                                1,
                                "test",
                                failure -> {
                                    throw new AssertionError(failure);
                                }));
        cluster.start();
        try {
            metrics =
                    new String(
                            Coterie.of(cluster.urls().getFirst())
                                    .send(Request.of("GET", "/metrics"))
                                    .join()
                                    .body(),
                            UTF_8);
        } finally {
            cluster.stop();
        }
    }

    private static List<String> queries(String file) throws IOException {
        return new YAMLMapper()
                .readTree(Shell.PACKAGING_DIRECTORY.resolve("monitoring/" + file).toFile())
                .findValuesAsString("expr");
    }

    @ParameterizedTest
    @ValueSource(strings = {"alerts.yml", "dashboard.json"})
    void everyQueriedMetricAndLabelExists(String file) throws IOException {
        Pattern selector = Pattern.compile("((?:coterie|jvm|process)_\\w+)(?:\\{([^}]*))?");
        assertThat(queries(file).stream().flatMap(query -> selector.matcher(query).results()))
                .hasSizeGreaterThan(10)
                .allSatisfy(match -> {
                    List<String> labels =
                            Stream.of(Objects.toString(match.group(2), "").split(",", -1))
                                    .filter(label -> label.matches("(?!job)\\w+=\".*"))
                                    .toList();
                    assertThat(
                                    metrics.lines()
                                            .anyMatch(line ->
                                                    line.matches(match.group(1) + "[ {].*")
                                                            && labels.stream()
                                                                    .allMatch(line::contains)))
                            .as(match.group())
                            .isTrue();
                });
    }

    @Test
    void everyAlertLinksToTheSectionThatExplainsIt() throws IOException {
        Path alerts = Shell.PACKAGING_DIRECTORY.resolve("monitoring/alerts.yml");
        assertThat(new YAMLMapper().readTree(alerts.toFile()).findParents("alert"))
                .isNotEmpty()
                .allSatisfy(rule -> {
                    String runbook = rule.at("/annotations/runbook").asString();
                    assertThat(runbook).matches(".+\\.md#.+");
                    assertThat(section(runbook))
                            .contains("`" + rule.path("alert").asString() + "`");
                });
    }

    private static String section(String link) throws IOException {
        String[] parts = link.split("#", 2);
        String page = Files.readString(Shell.PACKAGING_DIRECTORY.resolve("../" + parts[0]));
        return Stream.of(page.split("(?m)^#+ ", -1))
                .filter(section -> anchor(section.split("\n", 2)[0]).equals(parts[1]))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no such heading: " + link));
    }

    private static String anchor(String heading) {
        return heading.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-');
    }

    @Test
    void promtoolAcceptsTheQueriesAndTheMetricNames() throws Exception {
        Shell shell = new Shell(directory);
        shell.assumeInstalled("promtool");
        var rules =
                queries("dashboard.json").stream()
                        .map(query ->
                                Map.of(
                                        "record",
                                        "panel",
                                        "expr",
                                        query.replace("$__rate_interval", "1m")))
                        .toList();
        new YAMLMapper()
                .writeValue(
                        directory.resolve("panels.yml").toFile(),
                        Map.of("groups", List.of(Map.of("name", "panels", "rules", rules))));
        Files.writeString(directory.resolve("metrics"), metrics);

        shell.run(
                "promtool check rules --lint=none panels.yml; promtool check rules \"$SOURCES/monitoring/alerts.yml\"");
        assertThat(
                        shell.run("promtool check metrics <metrics || [ $? = 3 ]")
                                .lines()
                                .filter(line -> line.startsWith("coterie_")))
                .isEmpty();
    }
}
