package coterie.cli.endtoend.clients;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Three mock nodes that share a list of responses to requests for keys. The last response is
 * repeated.
 */
final class ScriptedNodes implements AutoCloseable {

    private final Map<String, HttpServer> servers = new HashMap<>();
    private final Deque<String> script;
    private final List<String> requests = new ArrayList<>();
    private final List<String> used = new ArrayList<>();
    private final Map<String, String> health = new HashMap<>();
    private final Set<String> frozen = new HashSet<>();
    private final Map<String, Long> retryAtNanos = new HashMap<>();
    private String last = "";

    ScriptedNodes(List<String> responses) throws IOException {
        script = new ArrayDeque<>(responses);
        for (String node : List.of("A", "B", "C")) {
            HttpServer server =
                    HttpServer.create(
                            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                            0,
                            "/",
                            exchange -> handle(node, exchange));
            server.start();
            servers.put(node, server);
        }
    }

    String url(String node) {
        return "http://127.0.0.1:" + servers.get(node).getAddress().getPort();
    }

    synchronized String sent() {
        return requests.size() + (Set.copyOf(requests).size() == 1 ? " equal" : " " + requests);
    }

    synchronized String used() {
        return String.join(" ", new TreeSet<>(used));
    }

    synchronized int requestsTo(String node) {
        return Collections.frequency(used, node);
    }

    synchronized String last() {
        return last;
    }

    synchronized String setHealth(String node, String state) {
        health.put(node, state);
        return "ok";
    }

    private synchronized void handle(String node, HttpExchange exchange) throws IOException {
        String path = exchange.getRequestURI().getPath();
        if (frozen.contains(node)) {
            return;
        }
        String state = health.getOrDefault(node, "healthy");
        if (!state.equals("healthy") || path.equals("/health/ready")) {
            exchange.getResponseHeaders().set("Coterie-Health", state);
        }
        if (path.equals("/health/ready")) {
            exchange.getResponseHeaders().set("Coterie-Region", node.equals("C") ? "west" : "east");
            respond(exchange, 200, "{}");
        } else if (path.startsWith("/v1/buckets/") && exchange.getRequestMethod().equals("GET")) {
            String conflict = path.endsWith("/last-write-wins") ? "last-write-wins" : "siblings";
            respond(exchange, 200, "{\"conflict\":\"" + conflict + "\"}");
        } else if (retryAtNanos.containsKey(node)
                && retryAtNanos.get(node) - System.nanoTime() > 0) {
            problem(exchange, 400, "too-early", "not-applied");
        } else {
            used.add(node);
            boolean hasContext = exchange.getRequestHeaders().containsKey("Coterie-Context");
            last = exchange.getRequestMethod() + (hasContext ? " context" : "");
            requests.add(
                    path
                            + exchange.getRequestHeaders().get("Coterie-Request-Id")
                            + new String(
                                    exchange.getRequestBody().readAllBytes(),
                                    StandardCharsets.UTF_8));
            play(script.size() > 1 ? script.removeFirst() : script.getFirst(), node, exchange);
        }
    }

    private void play(String response, String node, HttpExchange exchange) throws IOException {
        switch (response) {
            case "ok" -> respond(exchange, 200, "[\"mock\"]");
            case "old", "new" -> {
                exchange.getResponseHeaders().set("ETag", "\"" + response + "\"");
                exchange.getResponseHeaders().set("Coterie-Version", response);
                respond(exchange, 200, "[\"" + response + "\"]");
            }
            case "page" -> feedPage(exchange);
            case "primaries" -> read(exchange, "n1,n4(for n3),n2", "3/2");
            case "low-w" -> {
                if (exchange.getRequestHeaders().containsKey("Coterie-Overlap")) {
                    exchange.getResponseHeaders().set("Coterie-Partial", "true");
                }
                read(exchange, "n1,n2", "2/2");
            }
            case "partial-404" -> {
                exchange.getResponseHeaders().set("Coterie-Partial", "true");
                exchange.getResponseHeaders().set("Coterie-Coordinator", "n1");
                problem(exchange, 404, "not-found", "not-applied");
            }
            case "partial-result" ->
                    respond(
                            exchange,
                            200,
                            "{\"status\":200,\"key\":\"k\",\"partialRead\":\"only-fallbacks\",\"siblings\":[]}");
            case "fallbacks" -> read(exchange, "n1,n4(for n3)", "2/2");
            case "no-primary" -> read(exchange, "n4(for n1),n5(for n2)", "2/2");
            case "partial" -> partialWrite(exchange, "");
            case "partial:some-primaries", "partial:only-fallbacks", "partial:no-quorum" ->
                    partialWrite(exchange, response.substring("partial:".length()));
            case "full" -> problem(exchange, 507, "insufficient-storage", "not-applied");
            case "slow" -> {}
            case "freeze" -> frozen.add(node);
            case "drop" -> throw new IOException("closes the connection");
            case "unknown", "not-applied" -> problem(exchange, 503, "quorum-not-met", response);
            case "forbidden" -> problem(exchange, 403, response, "not-applied");
            case "overloaded" -> {
                retryAtNanos.put(node, System.nanoTime() + 1_000_000_000);
                exchange.getResponseHeaders().set("Retry-After", "1");
                problem(exchange, 429, response, "not-applied");
            }
            default -> {
                exchange.getResponseHeaders().set("Location", "/health/ready");
                respond(exchange, Integer.parseInt(response), "<html>");
            }
        }
    }

    /** The page's only key is the cursor of the request. */
    private static void feedPage(HttpExchange exchange) throws IOException {
        String cursor = exchange.getRequestHeaders().getFirst("Last-Event-ID");
        respond(
                exchange,
                200,
                """
                {"events":[{"key":"%s","deleted":true}],"cursor":"%s-next","caughtUp":true}
                """
                        .formatted(cursor, cursor));
    }

    /** Responds to a write, or to a batch of one. Nodes before 0.7.0 do not describe the read. */
    private static void partialWrite(HttpExchange exchange, String read) throws IOException {
        String fields = "\"status\":204,\"partial\":true";
        exchange.getResponseHeaders().set("Coterie-Partial", "true");
        if (!read.isEmpty()) {
            exchange.getResponseHeaders().set("Coterie-Partial-Read", read);
            fields += ",\"partialRead\":\"" + read + "\"";
        }
        respond(exchange, 200, "{" + fields + "}");
    }

    private static void read(HttpExchange exchange, String replicas, String quorum)
            throws IOException {
        exchange.getResponseHeaders().set("Coterie-Context", "seen");
        exchange.getResponseHeaders().set("Coterie-Replicas", replicas);
        exchange.getResponseHeaders().set("Coterie-Quorum-Met", quorum);
        respond(exchange, 200, "{}");
    }

    private static void problem(HttpExchange exchange, int status, String code, String outcome)
            throws IOException {
        respond(
                exchange,
                status,
                "{\"type\":\"urn:coterie:problem:%s\",\"outcome\":\"%s\"}"
                        .formatted(code, outcome));
    }

    private static void respond(HttpExchange exchange, int status, String body) throws IOException {
        try (exchange) {
            if (exchange.getRequestMethod().equals("HEAD")) {
                exchange.sendResponseHeaders(status, -1);
                return;
            }
            exchange.sendResponseHeaders(status, body.length());
            exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
        }
    }

    @Override
    public void close() {
        servers.values().forEach(server -> server.stop(0));
    }
}
