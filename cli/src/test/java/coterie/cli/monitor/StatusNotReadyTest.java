package coterie.cli.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import coterie.cli.testkit.CliResult;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StatusNotReadyTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "--url=%s",
                "--url=%s --json",
                "--url=%s --wait-safe=100ms",
                "--url=%s --without=n2"
            })
    void statusSaysWhyANodeDoesNotServe(String options) throws IOException {
        byte[] problem =
                "{\"type\":\"urn:coterie:problem:not-ready\",\"detail\":\"n2 must be upgraded\"}"
                        .getBytes(UTF_8);
        HttpServer node =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        node.createContext(
                "/",
                exchange -> {
                    try (exchange) {
                        exchange.sendResponseHeaders(503, problem.length);
                        exchange.getResponseBody().write(problem);
                    }
                });
        node.start();
        try {
            String url = "http://127.0.0.1:" + node.getAddress().getPort();

            CliResult result = CliResult.run(("status " + options.formatted(url)).split(" ", -1));

            assertThat(result.status()).isOne();
            assertThat(result.err()).contains("not-ready: n2 must be upgraded\n");
        } finally {
            node.stop(0);
        }
    }
}
