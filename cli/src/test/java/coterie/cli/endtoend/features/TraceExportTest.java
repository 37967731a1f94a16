package coterie.cli.endtoend.features;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node with OTEL_* variables and a JSON log, whose collector rejects every export. */
@Tag("ci")
class TraceExportTest {

    @TempDir private Path directory;
    private final Queue<String> received = new ConcurrentLinkedQueue<>();
    private final HttpServer collector;
    private final String url;

    TraceExportTest() throws IOException {
        collector =
                HttpServer.create(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        0,
                        "/",
                        exchange -> {
                            received.add(
                                    exchange.getRequestURI()
                                            + " "
                                            + exchange.getRequestHeaders().getFirst("Tenant")
                                            + " "
                                            + new String(
                                                    exchange.getRequestBody().readAllBytes(),
                                                    ISO_8859_1));
                            exchange.sendResponseHeaders(400, -1);
                        });
        collector.start();
        url = "http://127.0.0.1:" + collector.getAddress().getPort();
    }

    @AfterEach
    void stopCollector() {
        collector.stop(0);
    }

    /** Sends a request to a new node, and returns its log once that contains the text. */
    private String logAfterARequest(Map<String, String> variables, String expected) {
        Map<String, String> environment = new HashMap<>(variables);
        environment.put("OTEL_EXPORTER_OTLP_ENDPOINT", url);
        environment.put("COTERIE_MISSPELT", "causes a warning");
        try (NodeUnderTest node =
                NodeUnderTest.start(
                        directory,
                        List.of(),
                        environment,
                        "serve",
                        "--id=node-one",
                        "--data=" + directory.resolve("data"),
                        "--http=127.0.0.1:0",
                        "--cluster=node-one=127.0.0.1:" + NodeUnderTest.freePorts(1).getFirst(),
                        "--log.format=json")) {
            CliResult.run(
                            "put",
                            "b",
                            "k",
                            "v",
                            "--url",
                            node.nextLine().substring("ready ".length()))
                    .assertSuccess();
            await("the log has: " + expected, () -> node.stderr().contains(expected));
            node.kill();
            assertThat(node.stderr().lines())
                    .allSatisfy(line ->
                            assertThat(ResponseJson.parse(line.getBytes(UTF_8)).has("level"))
                                    .isTrue())
                    .anyMatch(line -> line.contains("COTERIE_MISSPELT"));
            return node.stderr();
        }
    }

    @Test
    void theStandardVariablesConfigureTheExport() {
        logAfterARequest(
                Map.of(
                        "OTEL_EXPORTER_OTLP_HEADERS", "Tenant=shop",
                        "OTEL_SERVICE_NAME", "carts-store",
                        "OTEL_RESOURCE_ATTRIBUTES", "team=checkout",
                        "OTEL_TRACES_SAMPLER", "always_on"),
                "Failed to export");
        assertThat(received.peek())
                .startsWith("/v1/traces shop ")
                .contains("carts-store", "checkout", "node-one");
    }

    @Test
    void settingsOverrideTheVariables() {
        logAfterARequest(
                Map.of(
                        "COTERIE_TRACES_ENDPOINT", url + "/from-setting",
                        "COTERIE_TRACES_PERCENT", "100",
                        "OTEL_EXPORTER_OTLP_PROTOCOL", "grpc",
                        "OTEL_TRACES_SAMPLER", "always_off"),
                "Failed to export");
        assertThat(received.peek()).startsWith("/from-setting ").doesNotContain("unknown_service");
    }

    @Test
    void invalidVariableDisablesTracesAndItsValueIsNotLogged() {
        assertThat(
                        logAfterARequest(
                                Map.of("OTEL_EXPORTER_OTLP_HEADERS", "Authorization: s3cret"),
                                "traces are disabled"))
                .contains("otlp.headers")
                .doesNotContain("s3cret");
    }
}
