package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Predicate;

/** A node that records its requests, and holds or drops those that a test selects. */
final class MockNode implements AutoCloseable {

    /**
     * @param line the method and the path
     */
    record Received(String line, URI target, Headers headers) {}

    final Queue<Received> received = new ConcurrentLinkedQueue<>();
    final Map<String, String> documents = new ConcurrentHashMap<>();
    final Map<String, String> headers =
            new ConcurrentHashMap<>(
                    Map.of(
                            "Coterie-Cluster",
                            "c",
                            "Coterie-Region",
                            "home",
                            "Coterie-Context",
                            "seen"));
    final CompletableFuture<Void> resumed = new CompletableFuture<>();

    /** The next responses about keys, batches, feeds and locks: "drop", "hold" or "STATUS BODY". */
    private final Queue<String> script = new ConcurrentLinkedQueue<>();

    volatile BlockingQueue<SharedRequest> shared = new LinkedBlockingQueue<>();
    volatile int status = 200;
    volatile Predicate<String> holds = line -> false;
    volatile Predicate<String> drops = line -> false;

    private final ExecutorService handlers = Executors.newCachedThreadPool();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private final HttpServer server;

    MockNode() throws IOException {
        this(0);
    }

    MockNode(int port) throws IOException {
        server =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
        server.setExecutor(handlers);
        server.createContext("/", this::serve);
        server.start();
    }

    String address() {
        return "127.0.0.1:" + port();
    }

    int port() {
        return server.getAddress().getPort();
    }

    String url() {
        return "http://" + address();
    }

    /** The discovery of members would add requests at any time, and take scripted responses. */
    Coterie.Builder builder() {
        return Coterie.builder(url()).directRouting(false);
    }

    long count(String text) {
        return received.stream().filter(request -> request.line().contains(text)).count();
    }

    void respondWith(String... responses) {
        script.addAll(List.of(responses));
    }

    /** The values of a header, in the requests that had it. */
    List<String> valuesOf(String header) {
        return received.stream()
                .map(request -> request.headers().getFirst(header))
                .filter(Objects::nonNull)
                .toList();
    }

    synchronized void awaitCount(String text, int count) throws InterruptedException {
        while (count(text) < count) {
            wait();
        }
    }

    synchronized void awaitMatch(String regex) throws InterruptedException {
        while (received.stream().noneMatch(request -> request.line().matches(regex))) {
            wait();
        }
    }

    private synchronized void add(Received request) {
        received.add(request);
        notifyAll();
    }

    private void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            String path = exchange.getRequestURI().getPath();
            String line = exchange.getRequestMethod() + " " + path;
            byte[] body = exchange.getRequestBody().readAllBytes();
            String type = exchange.getRequestHeaders().getFirst("Content-Type");
            if (SharedExchange.CONTENT_TYPE.equals(type)) {
                add(new Received(line, exchange.getRequestURI(), exchange.getRequestHeaders()));
                serveShared(new SharedRequest(exchange, body));
                return;
            }
            String scripted = path.matches("/(health|v1/buckets)/.*") ? null : script.poll();
            boolean isHeld = holds.test(line) || "hold".equals(scripted);
            add(new Received(line, exchange.getRequestURI(), exchange.getRequestHeaders()));
            if (isHeld) {
                resumed.join();
            }
            if (scripted == null && !drops.test(line)) {
                respond(exchange, status, documents.getOrDefault(path, ""));
            } else if (scripted != null && Character.isDigit(scripted.charAt(0))) {
                respond(
                        exchange,
                        Integer.parseInt(scripted.substring(0, 3)),
                        scripted.substring(3).strip());
            }
        }
    }

    private void serveShared(SharedRequest request) {
        headers.forEach(request.exchange.getResponseHeaders()::set);
        shared.add(request);
        CompletableFuture.anyOf(request.ended, closed).join();
    }

    private void respond(HttpExchange exchange, int code, String document) throws IOException {
        byte[] body = document.replace('\'', '"').getBytes(UTF_8);
        headers.forEach(exchange.getResponseHeaders()::set);
        exchange.sendResponseHeaders(code, body.length == 0 ? -1 : body.length);
        exchange.getResponseBody().write(body);
    }

    @Override
    public void close() {
        resumed.complete(null);
        closed.complete(null);
        server.stop(0);
        handlers.shutdown();
    }
}
