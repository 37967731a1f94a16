package coterie.cli.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OlderNodesTest {

    @ParameterizedTest
    @CsvSource({"404, 0.4, quorum", "200, 0.6, quorum", "200, 0.7,", "200, 0.10,"})
    void commandsNameAnOverlappingROnlyBeforeVersion07(
            int status, String version, @Nullable String r) throws IOException {
        HttpServer node =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        node.createContext(
                "/v1/cluster/upgrade",
                exchange -> respond(exchange, status, "{\"clusterVersion\":\"" + version + "\"}"));
        node.createContext(
                "/v1/buckets/b", exchange -> respond(exchange, 200, "{\"n\":3,\"r\":1,\"w\":2}"));
        node.start();
        try {
            ApiClient api = new ApiClient("http://127.0.0.1:" + node.getAddress().getPort());

            assertThat(api.readQuorumForOlderNodes("b", Map.of())).isEqualTo(r);
        } finally {
            node.stop(0);
        }
    }

    private static void respond(HttpExchange exchange, int status, String body) throws IOException {
        try (exchange) {
            exchange.sendResponseHeaders(status, body.length());
            exchange.getResponseBody().write(body.getBytes(UTF_8));
        }
    }
}
