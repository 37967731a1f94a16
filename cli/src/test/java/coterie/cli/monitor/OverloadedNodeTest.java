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
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The load must be visible when it matters most. */
class OverloadedNodeTest {
    private static final String USAGE =
            "{\"nodes\":[],\"notReporting\":[\"n3\"],\"rows\":[],\"keys\":[]}";

    private final AtomicInteger requests = new AtomicInteger();
    private IntFunction<String> usageByRequest = _ -> USAGE;
    private HttpServer node;

    private ApiClient nodeThatRejects(int count, int status) throws IOException {
        node = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        node.createContext(
                "/v1/cluster/usage",
                exchange -> {
                    boolean rejects = requests.incrementAndGet() <= count;
                    String body = rejects ? "{}" : usageByRequest.apply(requests.get());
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

    @Test
    void plainTopOutlastsARejectionAndANodeThatReportsNoSlowedCallers() throws Exception {
        SlowedCallers slowed = new SlowedCallers(nodeThatRejects(1, 429), 20, OptionalInt.empty());

        assertThat(slowed.poll(Duration.ZERO)).last().asString().contains("unknown", "429");
        assertThat(slowed.poll(Duration.ZERO)).isEmpty();
        assertThat(slowed.poll(Duration.ZERO)).isEmpty();
    }

    @Test
    void plainTopWaitsForANewReportOfSlowedCallers() throws Exception {
        usageByRequest =
                request ->
                        """
                        {"nodes": [{"id": "n1", "startedMillis": 1, "uptimeMillis": %s}],
                         "slowed": [{"bucket": "carts", "caller": "shop", "waiting": 0,
                                     "counts": [{"node": "n1", "serial": 1, "failures": %s}]}]}
                        """
                                .formatted(request / 3 * 1_000, request / 3 * 40);
        SlowedCallers slowed = new SlowedCallers(nodeThatRejects(0, 429), 20, OptionalInt.empty());

        assertThat(slowed.poll(Duration.ZERO)).isEmpty();
        assertThat(slowed.poll(Duration.ZERO)).last().asString().matches("shop +carts +0 +- +40");
    }
}
