package coterie.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import coterie.cli.api.ApiClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Forwards requests to a node until one matches. The node executes that request, but the client
 * gets an error, as if it had been killed before it could learn the outcome. Unless that error is
 * one to retry, no later request reaches the node.
 */
public final class InterruptingProxy implements AutoCloseable {

    private final HttpServer server;
    private final ApiClient node;
    private final Predicate<String> isInterrupted;
    private final int status;
    private boolean isCutOff;

    /**
     * @param isInterrupted gets the method, target, DynamoDB operation and body of each request
     * @param status the status of the error
     */
    public InterruptingProxy(ApiClient node, int status, Predicate<String> isInterrupted)
            throws IOException {
        this.node = node;
        this.status = status;
        this.isInterrupted = isInterrupted;
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::forward);
        server.start();
    }

    public String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    private void forward(HttpExchange exchange) throws IOException {
        try (exchange) {
            if (isCutOff) {
                exchange.sendResponseHeaders(status, -1);
                return;
            }
            Map<String, String> headers = new HashMap<>();
            exchange.getRequestHeaders()
                    .forEach((name, values) -> {
                        if (name.matches("(?i)coterie-.*|x-amz-.*|if-.*|accept|content-type")) {
                            headers.put(name, values.getFirst());
                        }
                    });
            String method = exchange.getRequestMethod();
            String target = exchange.getRequestURI().toString();
            byte[] body = exchange.getRequestBody().readAllBytes();
            ApiClient.ApiResponse response = node.request(method, target, headers, body);
            if (isInterrupted.test(method + " " + target + headers + new String(body, UTF_8))) {
                isCutOff = status < 500;
                exchange.sendResponseHeaders(status, -1);
                return;
            }
            Map<String, String> copied = new HashMap<>();
            copied.put("Coterie-Context", response.context());
            copied.put("Coterie-Expires", response.expires());
            copied.put("Content-Type", response.contentType());
            copied.put("ETag", response.etag());
            copied.values().removeIf(value -> value == null);
            copied.forEach(exchange.getResponseHeaders()::set);
            exchange.getResponseHeaders().set("Coterie-Cluster", "c");
            int length = response.body().length;
            exchange.sendResponseHeaders(response.status(), length == 0 ? -1 : length);
            exchange.getResponseBody().write(response.body());
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
