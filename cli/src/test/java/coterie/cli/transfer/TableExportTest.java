package coterie.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import coterie.cli.api.ApiClient;
import coterie.cli.api.DynamoClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.TestTables;
import coterie.cluster.environment.Backoff;
import coterie.config.SettingSources;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

@Tag("ci")
class TableExportTest {

    private static final String EVERY_TYPE =
            """
            {"Item":{"p":{"N":"-1"},"s":{"S":"é\\n\\u0000\\"😀\\u2028"},"empty":{"S":""},\
            "n":{"N":"1234567890123456789.0123456789012345678"},"b":{"B":"AP+A"},\
            "yes":{"BOOL":true},"null":{"NULL":true},"ss":{"SS":["a","b"]},"ns":{"NS":["1","2.5"]},\
            "bs":{"BS":["AA==","AQ=="]},"l":{"L":[{"L":[]},{"M":{}}]},"Items":{"M":{"a":{"N":"0"}}}}}
            """;

    @TempDir private static Path data;
    @AutoClose private static EmbeddedCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        cluster = new EmbeddedCluster(data, 1, new SettingSources()).awaitClusterId();
    }

    private static List<JsonNode> parse(String lines) {
        return lines.lines().map(line -> ResponseJson.parse(line.getBytes(UTF_8))).toList();
    }

    private static String importAndExport(String table, String lines) throws IOException {
        TestTables.create(cluster.api(0), table, 0);
        Path file = Files.writeString(data.resolve(table + ".jsonl"), lines);
        cluster.run(0, "import", "--table", table, file).assertSuccess();
        return cluster.run(0, "export", "--table", table).assertSuccess();
    }

    @Test
    void everyAttributeTypeAndEveryPageSurviveARoundTrip() throws IOException {
        String lines =
                IntStream.range(0, 25)
                        .mapToObj(i ->
                                "{\"Item\":{\"p\":{\"N\":\"%s\"},\"v\":{\"S\":\"%s\"}}}\n"
                                        .formatted(i, "x".repeat(100_000)))
                        .collect(Collectors.joining("", EVERY_TYPE, ""));

        String copy = importAndExport("copy", importAndExport("original", lines));

        assertThat(parse(copy)).containsExactlyInAnyOrderElementsOf(parse(lines));
    }

    @Test
    void anEmptyTableSurvivesARoundTripAndAMissingOneFails() throws IOException {
        TestTables.create(cluster.api(0), "empty", 0);

        String lines = cluster.run(0, "export", "--table", "empty").assertSuccess();
        assertThat(importAndExport("still-empty", lines)).isEqualTo("{\"Items\":[]}\n");
        assertThat(cluster.run(0, "export", "empty").err()).contains("export it with --table");
        CliResult missing = cluster.run(0, "export", "--table", "absent");
        assertThat(missing.err()).contains("ResourceNotFound", "absent");
        assertThat(missing.status()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"--strong", "--prefix=a", "--r=1", "--timeout-ms=9"})
    void theOptionsOfBucketsAreRejected(String option) {
        CliResult result = cluster.run(0, "export", "--table", "any", option);

        assertThat(result.err()).contains("cannot be used with --table");
        assertThat(result.status()).isEqualTo(2);
    }

    @Test
    void eachPageIsRetriedUpToALimit() throws IOException {
        List<String> scans = new CopyOnWriteArrayList<>();
        HttpServer node =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        node.createContext(
                "/",
                exchange -> {
                    String request = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
                    boolean isScan =
                            request.contains("\"ConsistentRead\":true") && scans.add(request);
                    exchange.getResponseHeaders().set("Coterie-Cluster", "c");
                    exchange.sendResponseHeaders(!isScan || scans.size() == 2 ? 200 : 500, 0);
                    exchange.getResponseBody()
                            .write("{\"Items\":[{}],\"LastEvaluatedKey\":{}}".getBytes(UTF_8));
                    exchange.close();
                });
        node.start();
        DynamoClient client =
                new DynamoClient(new ApiClient("http://127.0.0.1:" + node.getAddress().getPort()));
        List<String> lines = new ArrayList<>();
        try {
            assertThatThrownBy(() ->
                            new TableExport(client, "t", new Backoff(1, 1)).writeTo(lines::add))
                    .hasMessageContaining("The export is incomplete");
        } finally {
            node.stop(0);
        }
        assertThat(lines).containsExactly("{\"Item\":{}}");
        assertThat(scans.getLast()).contains("ExclusiveStartKey");
        assertThat(Collections.frequency(scans, scans.getLast()))
                .isEqualTo(TableImport.MAX_ATTEMPTS);
    }
}
