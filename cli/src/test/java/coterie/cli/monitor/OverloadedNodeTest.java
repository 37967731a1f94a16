package coterie.cli.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import coterie.cli.api.ApiClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The load must be visible when it matters most. */
class OverloadedNodeTest {
    private static final String USAGE =
            "{\"nodes\":[],\"notReporting\":[\"n3\"],\"rows\":[],\"keys\":[]}";

    private final AtomicInteger requests = new AtomicInteger();
    private HttpServer node;

    private ApiClient nodeThatRejects(int count, int status) throws IOException {
        node = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        node.createContext(
                "/v1/cluster/usage",
                exchange -> {
                    boolean rejects = requests.incrementAndGet() <= count;
                    String body = rejects ? "{}" : USAGE;
                    try (exchange) {
                        exchange.getResponseHeaders().set("Coterie-Cluster", "c");
                        exchange.sendResponseHeaders(rejects ? status : 200, body.length());
                        exchange.getResponseBody().write(body.getBytes(UTF_8));
                    }
                });
        node.start();
        return new ApiClient("http://127.0.0.1:" + node.getAddress().getPort());
    }

    @AfterEach
    void stop() {
        node.stop(0);
    }

    @Test
    void topOutlastsRejections() throws Exception {
        ApiClient api = nodeThatRejects(10, 429);

        assertThat(TopCommand.fetchUsage(api, Duration.ZERO).notReporting()).containsExactly("n3");
    }

    @Test
    void topGivesUpIfEveryRequestIsRejected() throws Exception {
        ApiClient api = nodeThatRejects(Integer.MAX_VALUE, 429);

        assertThatThrownBy(() -> TopCommand.fetchUsage(api, Duration.ZERO))
                .hasMessageContaining("429");
        assertThat(requests).hasValue(TopCommand.MAX_ATTEMPTS);
    }

    @Test
    void topReportsOtherErrorsAtOnce() throws Exception {
        ApiClient api = nodeThatRejects(1, 403);

        assertThatThrownBy(() -> TopCommand.fetchUsage(api, Duration.ZERO))
                .hasMessageContaining("403");
    }
}
