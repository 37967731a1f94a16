package coterie.server;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.config.Settings;
import coterie.http.protocol.ApiOperation;
import coterie.manual.ManualPage;
import coterie.ring.ports.TestPorts;
import coterie.server.local.LocalCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that {@code docs/metrics.md} lists exactly the metrics that a running node exposes. */
class MetricsPageTest {

    private static final ManualPage PAGE = ManualPage.named("metrics");
    private static final Pattern HELP_OR_TYPE = Pattern.compile("# (HELP|TYPE) (\\S+) ?(.*)");
    private static final Pattern SAMPLE = Pattern.compile("([a-z_0-9]+)(?:\\{(.*)})? \\S+");
    private static final Pattern LABEL = Pattern.compile("(\\w+)=\"([^\"]*)\"");

    @TempDir private static Path directory;

    private static final Map<String, Metric> METRICS = new TreeMap<>();

    /** A metric as a node exposes it. */
    private static final class Metric {
        private String type = "";
        private String help = "";
        private final Map<String, Set<String>> labels = new TreeMap<>();
    }

    @BeforeAll
    static void readMetrics() throws Exception {
        HostContext host =
                new HostContext(
                        1,
                        "test",
                        error -> {
                            throw new IllegalStateException(error);
                        });
        int port = TestPorts.next(2).getFirst();
        LocalCluster cluster = new LocalCluster(2, port, directory, Settings.defaults(), host);
        cluster.start();
        try (HttpClient client = HttpClient.newHttpClient()) {
            URI metrics = URI.create(cluster.urls().getFirst() + "/metrics");
            client.send(HttpRequest.newBuilder(metrics).build(), BodyHandlers.ofLines())
                    .body()
                    .forEach(MetricsPageTest::read);
        } finally {
            cluster.stop();
        }
    }

    private static void read(String line) {
        Matcher comment = HELP_OR_TYPE.matcher(line);
        if (comment.matches()) {
            Metric metric = METRICS.computeIfAbsent(comment.group(2), _ -> new Metric());
            if (comment.group(1).equals("HELP")) {
                metric.help = comment.group(3);
            } else {
                metric.type = comment.group(3);
            }
            return;
        }
        Matcher sample = SAMPLE.matcher(line);
        assertThat(sample.matches()).as(line).isTrue();
        String name = sample.group(1);
        Metric metric = METRICS.get(name);
        if (metric == null) { // a part of a histogram or a summary
            metric = METRICS.get(name.replaceFirst("_(bucket|count|sum)$", ""));
        }
        if (metric != null && sample.group(2) != null) {
            Map<String, Set<String>> labels = metric.labels;
            LABEL.matcher(sample.group(2))
                    .results()
                    .forEach(label ->
                            labels.computeIfAbsent(label.group(1), _ -> new TreeSet<>())
                                    .add(label.group(2)));
        }
    }

    /** The rows of a section by the name in their first cell, which must be unique. */
    private static Map<String, List<String>> rows(String heading) {
        Map<String, List<String>> rows = new TreeMap<>();
        PAGE.rows(heading)
                .forEach(row ->
                        assertThat(
                                        rows.put(
                                                ManualPage.codeSpans(row.getFirst())
                                                        .iterator()
                                                        .next(),
                                                row))
                                .isNull());
        return rows;
    }

    @Test
    void thePageHasEachMetricOfTheNodeWithItsTypeLabelsAndHelp() {
        List<String> table =
                new ArrayList<>(
                        List.of("| name | type | labels | meaning |", "| --- | --- | --- | --- |"));
        METRICS.forEach((name, metric) -> {
            if (name.startsWith("coterie_")) {
                String labels =
                        metric.labels.keySet().stream()
                                .filter(label -> !label.equals("le")) // all histograms have it
                                .map(label -> "`" + label + "`")
                                .collect(Collectors.joining(", "));
                table.add(
                        "| `%s` | %s | %s | %s |"
                                .formatted(name, metric.type, labels, metric.help));
            }
        });
        PAGE.assertTable("## Node metrics", table);
    }

    @Test
    void thePageNamesEachMetricOfTheProcess() {
        Set<String> processMetrics = new TreeSet<>(METRICS.keySet());
        processMetrics.removeIf(name -> name.startsWith("coterie_"));
        assertThat(ManualPage.codeSpans(String.join(" ", PAGE.section("## Process metrics"))))
                .containsAll(processMetrics);
    }

    @Test
    void pageListsEveryLabelValue() {
        assertThat(rows("## Events").keySet()).isEqualTo(values("coterie_events_total", "event"));
        assertThat(rows("## Consensus events").keySet())
                .isEqualTo(values("coterie_consensus_events_total", "event"));
        Map<String, Set<String>> documented = new TreeMap<>();
        rows("## Labels")
                .forEach((label, row) -> documented.put(label, ManualPage.codeSpans(row.get(1))));
        for (String label : List.of("method", "status")) {
            assertThat(documented.get(label))
                    .isEqualTo(values("coterie_http_requests_seconds", label));
        }
        for (ApiOperation operation : ApiOperation.values()) {
            assertThat(documented.get("operation"))
                    .contains(operation.name().toLowerCase(Locale.ROOT).replace('_', '-'));
        }
        assertThat(documented.get("state")).isEqualTo(values("coterie_members", "state"));
    }

    private static Set<String> values(String metric, String label) {
        return METRICS.getOrDefault(metric, new Metric()).labels.getOrDefault(label, Set.of());
    }

    @Test
    void everyMetricHasHelpTextAndType() {
        METRICS.forEach((name, metric) -> {
            assertThat(metric.help).as(name).isNotBlank();
            assertThat(metric.type).as(name).isNotBlank().isLowerCase();
        });
        assertThat(METRICS).hasSizeGreaterThan(30);
    }
}
