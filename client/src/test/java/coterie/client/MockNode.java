package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Predicate;

/** A node that records its requests, and holds or drops those that a test selects. */
final class MockNode implements AutoCloseable {

    /**
     * @param line the method and the path
     */
    record Received(String line, URI target, Headers headers) {}

    final Queue<Received> received = new ConcurrentLinkedQueue<>();
    final Map<String, String> documents =
            new ConcurrentHashMap<>(Map.of("/v1/buckets/b", "{'conflict':'siblings'}"));
    final Map<String, String> headers =
            new ConcurrentHashMap<>(Map.of("Coterie-Region", "home", "Coterie-Context", "seen"));
    final CompletableFuture<Void> resumed = new CompletableFuture<>();
    volatile int status = 200;
    volatile Predicate<String> holds = line -> false;
    volatile Predicate<String> drops = line -> false;

    private final ExecutorService handlers = Executors.newCachedThreadPool();
    private final HttpServer server =
            HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

    MockNode() throws IOException {
        server.setExecutor(handlers);
        server.createContext("/", this::serve);
        server.start();
    }

    String address() {
        return "127.0.0.1:" + server.getAddress().getPort();
    }

    String url() {
        return "http://" + address();
    }

    long count(String text) {
        return received.stream().filter(request -> request.line().contains(text)).count();
    }

    private void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            String path = exchange.getRequestURI().getPath();
            String line = exchange.getRequestMethod() + " " + path;
            exchange.getRequestBody().readAllBytes();
            received.add(
                    new Received(line, exchange.getRequestURI(), exchange.getRequestHeaders()));
            if (holds.test(line)) {
                resumed.join();
            }
            if (!drops.test(line)) {
                byte[] body = documents.getOrDefault(path, "").replace('\'', '"').getBytes(UTF_8);
                headers.forEach(exchange.getResponseHeaders()::set);
                exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
                exchange.getResponseBody().write(body);
            }
        }
    }

    @Override
    public void close() {
        resumed.complete(null);
        server.stop(0);
        handlers.shutdown();
    }
}
