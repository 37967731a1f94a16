package coterie.cli.monitor;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import com.sun.net.httpserver.HttpServer;
import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import coterie.client.Coterie;
import coterie.client.Request;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.ring.await.Await;
import coterie.security.Secrets;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Tests request explanations, traces, the audit log and the {@code top} command. */
@Tag("ci")
class ObservabilityTest {

    @TempDir private Path directory;

    private static JsonNode explain(EmbeddedCluster cluster, int node, Request request) {
        String header =
                Coterie.builder(cluster.url(node))
                        .directRouting(false)
                        .build()
                        .withTimeout(Await.LIMIT)
                        .send(request.with("Coterie-Explain", "true"))
                        .join()
                        .successful()
                        .header("Coterie-Explanation");
        return ResponseJson.parse(Objects.requireNonNull(header).getBytes(UTF_8));
    }

    private static List<String> steps(JsonNode explanation) {
        return explanation
                .path("steps")
                .valueStream()
                .map(step ->
                        (step.path("step").asString() + " " + step.path("answer").asString())
                                .strip())
                .toList();
    }

    private static int nodeIndex(JsonNode id) {
        return Integer.parseInt(id.asString().substring(1)) - 1;
    }

    @Test
    void explanationAndTraceCoverForwardedRequest() throws Exception {
        Queue<String> received = new ConcurrentLinkedQueue<>();
        HttpServer collector =
                HttpServer.create(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        0,
                        "/v1/traces",
                        exchange -> {
                            received.add(
                                    new String(
                                            exchange.getRequestBody().readAllBytes(), ISO_8859_1));
                            exchange.sendResponseHeaders(200, -1);
                        });
        collector.start();
        SettingSources traced =
                new SettingSources()
                        .flag(Setting.TRACES_PERCENT, "0")
                        .flag(
                                Setting.TRACES_ENDPOINT,
                                "http://127.0.0.1:"
                                        + collector.getAddress().getPort()
                                        + "/v1/traces");
        try (EmbeddedCluster cluster = new EmbeddedCluster(directory, 4, traced)) {
            JsonNode list =
                    cluster.api(0).getJson("/v1/cluster/preference-list?bucket=b&key=private");
            int nonReplica = nodeIndex(list.at("/fallbacks/0"));
            Request put = Request.of("PUT", "/v1/kv/b/private").with("Coterie-W", "all");
            assertStrongRequestsAreExplained(cluster, nonReplica);
            String parent =
                    "00-"
                            + HexFormat.of().formatHex("the trace's name".getBytes(UTF_8))
                            + "-"
                            + HexFormat.of().formatHex("a parent".getBytes(UTF_8))
                            + "-01";

            JsonNode written =
                    explain(
                            cluster,
                            nonReplica,
                            put.with("Coterie-Quorum", "strict").with("traceparent", parent));

            assertThat(written.path("primaries")).isEqualTo(list.path("primaries"));
            assertThat(steps(written))
                    .containsExactly("coordinate ok", "store ok", "store ok", "store ok");
            assertThat(written.at("/steps/3/micros").asLong())
                    .isBetween(1L, written.at("/steps/0/micros").asLong());
            await("the trace has arrived", () -> String.join("", received).contains("a parent"));
            assertThat(String.join("", received))
                    .contains("the trace's name", "coordinate", "store")
                    .doesNotContain("private", "propose");

            cluster.kill(nodeIndex(list.at("/primaries/2")));
            awaitExplanationOfHint(cluster, list, put.with("Coterie-Quorum", "sloppy"));
            assertThat(
                            cluster.run(nonReplica, "top", "--count=1", "--interval=100ms")
                                    .assertSuccess())
                    .contains("READS/S", "ready", "silent");
        } finally {
            collector.stop(0);
        }
    }

    private void assertStrongRequestsAreExplained(EmbeddedCluster cluster, int nonReplica)
            throws Exception {
        assertThat(steps(explain(cluster, nonReplica, Request.of("PUT", "/v1/strong/b/private"))))
                .contains("propose ok", "prepare ok", "accept ok");
        assertThat(steps(explain(cluster, nonReplica, Request.of("GET", "/v1/strong/b/private"))))
                .contains("read ok");
    }

    @Test
    void topComputesRatesAndLatenciesFromTwoScrapes() {
        String text =
                """
                process_uptime_seconds %d
                coterie_hints{target="n2"} 3
                coterie_hints_bytes{target="n2"} 999
                coterie_operation_duration_seconds_count{operation="get"} %3$d
                coterie_operation_duration_seconds_count{operation="bucket-get"} %3$d
                coterie_operation_duration_seconds_bucket{operation="get",le="0.001"} %2$d
                coterie_operation_duration_seconds_bucket{operation="get",le="0.025"} %3$d
                """;
        TopCommand.Row row =
                TopCommand.Row.of(
                        "n1",
                        MetricsScrape.of(String.format(Locale.ROOT, text, 8, 0, 1_000)),
                        MetricsScrape.of(String.format(Locale.ROOT, text, 10, 90, 1_100)));
        assertThat(TopCommand.lines(List.of(row)).getLast().split(" +", -1))
                .startsWith("n1", "not-ready", "50", "0", "0", "0", "1", "25", "0", "0", "3");
    }

    @Test
    void topCountsThrottlingAs429AndAlignsNumbersOnTheRight() {
        MetricsScrape delta =
                MetricsScrape.of(
                        "coterie_http_overloaded_total 4\ncoterie_dynamodb_throttled_total 8");

        List<String> lines = TopCommand.lines(List.of(new TopCommand.Row("n1", delta, delta, 1)));

        assertThat(lines.getFirst()).startsWith("NODE  STATE      READS/S  WRITES/S  5XX/S  429/S");
        assertThat(lines.getLast()).startsWith("n1    not-ready        0         0      0     12");
    }

    @ParameterizedTest
    @CsvSource({
        "update, 0, 7",
        "dynamodb-write, 0, 7",
        "dynamodb-read, 7, 0",
        "lock, 0, 7",
        "lock-get, 7, 0"
    })
    void topCountsAnOperationAsAReadOrAWrite(String operation, String reads, String writes) {
        MetricsScrape delta =
                MetricsScrape.of(
                        "coterie_operation_duration_seconds_count{operation=\""
                                + operation
                                + "\"} 7");

        List<String> lines = TopCommand.lines(List.of(new TopCommand.Row("n1", delta, delta, 1)));

        assertThat(lines.getLast().split(" +", -1)).startsWith("n1", "not-ready", reads, writes);
    }

    @Test
    void topRejectsANegativeCount() {
        String url = "--url=http://127.0.0.1:" + NodeUnderTest.freePorts(1).getFirst();

        CliResult result = CliResult.run("top", "--count=-1", url);

        assertThat(result.status()).isEqualTo(2);
        assertThat(result.err()).contains("--count '-1' is less than 0");
    }

    @Test
    void adminActionsAreAuditedWithRequestIdAndWithoutSecrets() throws IOException {
        String secret = "s".repeat(Secrets.MIN_LENGTH);
        Path audit = directory.resolve("audit.log");
        List<Integer> ports = NodeUnderTest.freePorts(2);
        String secretOption =
                "--secret-file=" + Files.writeString(directory.resolve("secret"), secret);
        try (NodeUnderTest node =
                NodeUnderTest.start(
                        directory,
                        "serve",
                        "--id=n1",
                        "--data=" + directory.resolve("n1"),
                        "--http=127.0.0.1:0",
                        "--cluster=n1=127.0.0.1:" + ports.get(0),
                        secretOption,
                        "--log.format=json",
                        "--log.level=debug",
                        "--log.audit-file=" + audit)) {
            String url = node.nextLine().substring("ready ".length());
            String token =
                    CliResult.run("token", "create", "ann", "--role=admin", "--url", url)
                            .assertSuccess()
                            .strip();
            Request request =
                    Request.of("PUT", "/v1/buckets/b")
                            .with("X-Request-Id", "ticket-7")
                            .withBody("a/b", "{}".getBytes(UTF_8));
            Coterie ann = Coterie.builder(url).timeout(Await.LIMIT).token(token).build();
            assertThat(ann.send(request).join().header("X-Request-Id")).isEqualTo("ticket-7");
            String[] join = {
                "serve",
                "--id=n2",
                "--data=" + directory.resolve("n2"),
                "--http=127.0.0.1:0",
                "--peer=127.0.0.1:" + ports.get(1),
                "--join=127.0.0.1:" + ports.get(0),
                "--insecure"
            };
            try (NodeUnderTest nodeWithoutSecret = NodeUnderTest.start(directory, join)) {
                assertThat(nodeWithoutSecret.nextLine()).contains("cannot join", "--secret-file");
            }
            join[join.length - 1] = secretOption;
            try (NodeUnderTest member = NodeUnderTest.start(directory, join)) {
                assertThat(
                                new ApiClient(member.nextLine().substring("ready ".length()))
                                        .get("/v1/node")
                                        .status())
                        .isEqualTo(401);
            }

            assertThat(Files.readAllLines(audit))
                    .map(line -> ResponseJson.parse(line.getBytes(UTF_8)))
                    .map(line ->
                            line.at("/mdc/caller").asString()
                                    + " "
                                    + line.at("/mdc/request").asString()
                                    + " "
                                    + line.path("formattedMessage").asString())
                    .hasSize(4)
                    .endsWith("ann ticket-7 PUT /v1/buckets/b 200")
                    .anyMatch(line -> line.contains("ann [admin:*]"));
            assertMassDeletionIsAudited(url, token, audit);
            assertThat(node.stderr()).contains("ticket-7").doesNotContain(secret, token, "$2a$");
        }
    }

    private static String explainRead(String url, String path) {
        return String.valueOf(
                Coterie.builder(url)
                        .directRouting(false)
                        .timeout(Await.LIMIT)
                        .attempts(1)
                        .build()
                        .with("Coterie-Explain", "true")
                        .with("Coterie-Timeout-Ms", "800")
                        .send(Request.of("GET", path))
                        .join()
                        .header("Coterie-Explanation"));
    }

    /**
     * The node queries one of the two paused replicas, and hedges to the other when no reply
     * arrives.
     */
    @Test
    void explanationShowsHedgedRead() {
        try (PartitionableCluster cluster =
                new PartitionableCluster(directory, 3, "--partitions=4").startAll()) {
            List<NodeUnderTest> others =
                    Stream.of(1, 2)
                            .map(node -> Objects.requireNonNull(cluster.process(node)))
                            .toList();
            for (String path : List.of("/v1/kv/b/k", "/v1/strong/b/k")) {
                cluster.client(0).request("PUT", path, Map.of(), new byte[1]).requireSuccess();
                PartitionableCluster.await(
                        "the node's own replica is verified",
                        () -> !explainRead(cluster.url(0), path).contains("unverified"));

                // A process may still respond for a moment after SIGSTOP was sent.
                PartitionableCluster.await(
                        "the read of " + path + " is hedged",
                        () -> {
                            others.forEach(NodeUnderTest::pause);
                            String explanation = explainRead(cluster.url(0), path);
                            others.forEach(NodeUnderTest::resume);
                            return explanation.contains("\"hedge\"");
                        });
            }
        }
    }

    private static void assertMassDeletionIsAudited(String url, String token, Path audit) {
        new ApiClient(url)
                .withHeader("Authorization", "Bearer " + token)
                .request("DELETE", "/v1/kv/b?all=true", Map.of(), null);
        PartitionableCluster.await(
                "the status is logged", () -> contentOf(audit.toFile()).contains("b?all=true "));
        assertThat(contentOf(audit.toFile())).containsPattern("ann.*begins DELETE .*all=true");
    }

    private static void awaitExplanationOfHint(
            EmbeddedCluster cluster, JsonNode list, Request put) {
        List<String> hinted =
                List.of("hint", "store for " + list.at("/primaries/2").asString() + " ok");
        await(
                "the explanation shows a hint",
                () ->
                        steps(explain(cluster, nodeIndex(list.at("/primaries/0")), put)).stream()
                                .anyMatch(hinted::contains));
    }
}
