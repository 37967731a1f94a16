package coterie.cli.endtoend.clients;

import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Three mock nodes that share a list of responses to requests for keys. The last response is
 * repeated.
 */
final class ScriptedNodes {

    /** Every resend has an age, and no first attempt. */
    private static final Pattern ATTEMPT =
            Pattern.compile("([0-9a-f]{16})\\.(1(?!;)|(?!1;)[1-9]\\d*(?=;))(;age=\\d+)?");

    /** A request that has taken a response from the script. */
    private record Received(HttpServerRequest http, String body) {

        String header(String name) {
            return Objects.requireNonNullElse(http.getHeader("Coterie-" + name), "none");
        }

        boolean isWrite() {
            return !List.of("GET", "HEAD").contains(http.method().name());
        }

        /** What a resend must not change. */
        String content() {
            return String.join(" ", http.path(), header("Request-Id"), header("Context"), body);
        }

        String keysOfBatch() {
            return body.lines()
                    .map(line -> new JsonObject(line).getString("key"))
                    .collect(Collectors.joining(" "));
        }
    }

    private final Map<String, HttpServer> servers = new HashMap<>();
    private final Deque<String> script;
    private final List<Received> requests = new ArrayList<>();
    private final List<String> used = new ArrayList<>();
    private final Set<String> agents = new TreeSet<>();
    private final Map<String, String> health = new HashMap<>();
    private final Set<String> frozen = new HashSet<>();
    private final Map<String, Long> retryAtNanos = new HashMap<>();
    private final Set<HttpServerRequest> waiting = ConcurrentHashMap.newKeySet();
    private @Nullable HttpServerRequest late;
    private @Nullable String lockOwner;
    private int lockToken;
    private boolean wasLockInspected;

    /** Unlike the JDK's server, Vert.x reports when a client closes its connection. */
    ScriptedNodes(Vertx vertx, List<String> responses) {
        script = new ArrayDeque<>(responses);
        for (String node : List.of("A", "B", "C")) {
            HttpServer server =
                    vertx.createHttpServer(new HttpServerOptions().setHttp2ClearTextEnabled(false))
                            .requestHandler(request ->
                                    request.body()
                                            .onSuccess(body ->
                                                    handle(node, request, body.toString())));
            servers.put(node, server.listen(0, "127.0.0.1").await());
        }
    }

    String url(String node) {
        return "http://127.0.0.1:" + servers.get(node).actualPort();
    }

    synchronized String sent() {
        List<String> contents = requests.stream().map(Received::content).toList();
        return contents.size() + (Set.copyOf(contents).size() == 1 ? " equal" : " " + contents);
    }

    /** Replaces each random id with a letter. All attempts of a single write must be equal. */
    synchronized String attempts() {
        Map<String, String> letters = new HashMap<>();
        Map<String, String> contents = new HashMap<>();
        return describeWrites(
                " ",
                write -> {
                    Matcher attempt = ATTEMPT.matcher(write.header("Attempt"));
                    if (!attempt.matches()) {
                        return write.header("Attempt");
                    }
                    String id = attempt.group(1);
                    letters.putIfAbsent(id, Character.toString('a' + letters.size()));
                    contents.putIfAbsent(id, write.content());
                    boolean isValid =
                            write.http().path().equals("/v1/batch")
                                    || write.content().equals(contents.get(id));
                    return isValid ? letters.get(id) + "." + attempt.group(2) : "changed";
                });
    }

    /** A request's own attempt must have a higher number than its earlier ones. */
    synchronized String batchAttempts() {
        Map<String, String> letters = new HashMap<>();
        Map<String, Integer> numbers = new HashMap<>();
        BiFunction<JsonObject, String, String> describe =
                (line, header) -> {
                    Matcher attempt = ATTEMPT.matcher(line.getString("attempt", header));
                    if (!attempt.matches()) {
                        return "invalid";
                    }
                    String id = attempt.group(1);
                    int number = Integer.parseInt(attempt.group(2));
                    Integer earlier = numbers.put(id + line.getString("key"), number);
                    letters.putIfAbsent(id, Character.toString('a' + letters.size()));
                    return line.containsKey("attempt") && earlier != null && number <= earlier
                            ? "repeated"
                            : letters.get(id) + (number > 1 ? "+" : "");
                };
        return describeWrites(
                ", ",
                write ->
                        write.body()
                                .lines()
                                .map(line ->
                                        describe.apply(
                                                new JsonObject(line), write.header("Attempt")))
                                .collect(Collectors.joining(" ")));
    }

    synchronized String ttls() {
        return describeWrites(" ", write -> write.header("TTL"));
    }

    synchronized String requestIds() {
        return describeWrites(" ", write -> write.header("Request-Id"));
    }

    synchronized String batches() {
        return describeWrites(", ", Received::keysOfBatch);
    }

    /** Replaces each id with a letter. */
    synchronized String batchIds() {
        Map<String, String> letters = new HashMap<>(Map.of("none", "none"));
        Function<String, String> letterOfLine =
                line -> {
                    String id = new JsonObject(line).getString("id", "none");
                    letters.putIfAbsent(id, Character.toString('a' + letters.size() - 1));
                    return letters.get(id);
                };
        return describeWrites(
                ", ", write -> String.join(" ", write.body().lines().map(letterOfLine).toList()));
    }

    synchronized String agents() {
        return String.join(" ", agents);
    }

    private String describeWrites(String separator, Function<Received, String> describe) {
        return requests.stream()
                .filter(Received::isWrite)
                .map(describe)
                .collect(Collectors.joining(separator));
    }

    synchronized boolean is(String state) {
        return switch (state) {
            case "waiting" -> !waiting.isEmpty();
            case "idle" -> waiting.isEmpty();
            case "locked" -> lockOwner != null;
            case "unlocked" -> lockOwner == null;
            default -> throw new IllegalArgumentException(state);
        };
    }

    synchronized String used() {
        return String.join(" ", new TreeSet<>(used));
    }

    synchronized int requestsTo(String node) {
        return Collections.frequency(used, node);
    }

    synchronized String last() {
        HttpServerRequest last = requests.getLast().http();
        return last.method() + (last.headers().contains("Coterie-Context") ? " context" : "");
    }

    synchronized String setHealth(String node, String state) {
        health.put(node, state);
        return "ok";
    }

    private synchronized void handle(String node, HttpServerRequest request, String body) {
        String path = request.path();
        agents.add(Objects.requireNonNullElse(request.getHeader("User-Agent"), "none"));
        if (frozen.contains(node)) {
            return;
        }
        request.response().putHeader("Coterie-Cluster", "0123456789abcdef");
        String state = health.getOrDefault(node, "healthy");
        if (!state.equals("healthy") || path.equals("/health/ready")) {
            request.response().putHeader("Coterie-Health", state);
        }
        if (path.equals("/health/ready")) {
            request.response().putHeader("Coterie-Region", node.equals("C") ? "west" : "east");
            respond(request, state.equals("cut-off") ? 503 : 200, "{}");
        } else if (path.equals("/v1/cluster")) {
            problem(request, 403, "forbidden", "not-applied");
        } else if (path.startsWith("/v1/locks/") && !request.method().name().equals("POST")) {
            serveLock(request);
        } else if (retryAtNanos.containsKey(node)
                && retryAtNanos.get(node) - System.nanoTime() > 0) {
            problem(request, 400, "too-early", "not-applied");
        } else {
            used.add(node);
            requests.add(new Received(request, body));
            if (late != null) {
                frozen.clear();
                play("ok", node, late);
                late = null;
            }
            String response = script.size() > 1 ? script.removeFirst() : script.getFirst();
            for (String action : response.split("\\+", -1)) {
                if (!request.response().ended()) {
                    play(action, node, request);
                }
            }
        }
    }

    private void play(String response, String node, HttpServerRequest request) {
        switch (response) {
            case "ok" -> succeed(request);
            case "no-content" -> respond(request, 204, "");
            case "absent" -> miss(request);
            case "changed" -> problem(request, 412, "precondition-failed", "not-applied");
            case "foreign", "lookalike" -> omitCluster(request, response);
            case "grant" ->
                    grantLock(
                            request, new JsonObject(requests.getLast().body()).getString("owner"));
            case "grant-other" -> grantLock(request, "other");
            case "grant-in-time" -> {
                // On a slow machine, the cleanup after a timeout can overtake the acquisition.
                if (!wasLockInspected) {
                    play("grant", node, request);
                }
            }
            case "old", "new" -> {
                request.response().putHeader("ETag", "\"" + response + "\"");
                request.response().putHeader("Coterie-Version", response);
                request.response().putHeader("Coterie-Context", response);
                respond(request, 200, "[\"" + response + "\"]");
            }
            case "page" -> feedPage(request);
            case "low-w" -> {
                if (request.headers().contains("Coterie-Overlap")) {
                    request.response().putHeader("Coterie-Partial", "true");
                }
                request.response().putHeader("Coterie-Context", "seen");
                respond(request, 200, "{}");
            }
            case "partial-404" -> partialMiss(request, "Coterie-Partial", "true");
            case "lacks-majority" -> partialMiss(request, "Coterie-Partial-Read", "some-primaries");
            case "partial-result" ->
                    respond(
                            request,
                            200,
                            "{\"status\":200,\"key\":\"k\",\"partialRead\":\"only-fallbacks\",\"siblings\":[]}");
            case "partial" -> partialWrite(request, "");
            case "partial:some-primaries", "partial:only-fallbacks", "partial:no-quorum" ->
                    partialWrite(request, response.substring("partial:".length()));
            case "full" -> problem(request, 507, "insufficient-storage", "not-applied");
            case "slow" -> {
                waiting.add(request);
                request.connection().closeHandler(_ -> waiting.remove(request));
            }
            case "freeze" -> frozen.add(node);
            case "late" -> late = request;
            case "drop" -> request.connection().close();
            case "unknown", "not-applied" -> problem(request, 503, "quorum-not-met", response);
            case "forbidden" -> problem(request, 403, response, "not-applied");
            case "unsafe" -> problem(request, 409, "conflict", "unknown");
            case "bad-request" -> problem(request, 400, response, "not-applied");
            case "overloaded" -> {
                retryAtNanos.put(node, System.nanoTime() + 1_000_000_000);
                request.response().putHeader("Retry-After", "1");
                problem(request, 429, response, "not-applied");
            }
            case String lines when lines.startsWith("lines:") ->
                    respondToBatch(request, Stream.of(lines.split("[:,]", -1)).skip(1));
            default -> {
                omitCluster(request, "foreign");
                request.response().putHeader("Location", "/health/ready");
                respond(request, Integer.parseInt(response), "<html>");
            }
        }
    }

    /** Gives the response the headers of another program, which may have all others of a node. */
    private static void omitCluster(HttpServerRequest request, String sender) {
        request.response().headers().remove("Coterie-Cluster");
        if (sender.equals("lookalike")) {
            request.response().putHeader("Cache-Control", "no-store");
            request.response().putHeader("Cross-Origin-Resource-Policy", "same-origin");
        }
    }

    private void succeed(HttpServerRequest request) {
        if (request.path().equals("/v1/batch")) {
            respondToBatch(request, requests.getLast().body().lines().map(_ -> "ok"));
        } else if (request.path().startsWith("/v1/locks/")) {
            respond(
                    request,
                    200,
                    JsonObject.of("owner", lockOwner, "token", lockToken, "ttl", "1m").encode());
        } else {
            respond(request, 200, "[\"mock\"]");
        }
    }

    private static void respondToBatch(HttpServerRequest request, Stream<String> outcomes) {
        Stream<JsonObject> results =
                outcomes.map(outcome ->
                        switch (outcome) {
                            case "ok" -> JsonObject.of("status", 204);
                            case "unsafe" ->
                                    JsonObject.of(
                                            "status",
                                            409,
                                            "problem",
                                            problem("conflict", "unknown"));
                            case "forbidden" ->
                                    JsonObject.of(
                                            "status",
                                            403,
                                            "problem",
                                            problem(outcome, "not-applied"));
                            default ->
                                    JsonObject.of(
                                            "status",
                                            503,
                                            "problem",
                                            problem("quorum-not-met", outcome));
                        });
        respond(request, 200, results.map(result -> result + "\n").collect(Collectors.joining()));
    }

    private void grantLock(HttpServerRequest request, String owner) {
        if (lockOwner == null) {
            lockOwner = owner;
            lockToken++;
        } else {
            respond(
                    request,
                    409,
                    problem("locked", "not-applied").put("owner", lockOwner).encode());
        }
    }

    /** Shows, renews or releases the only lock, which never expires. */
    private void serveLock(HttpServerRequest request) {
        boolean isRead = request.method().name().equals("GET");
        wasLockInspected |= isRead;
        if (request.method().name().equals("DELETE")) {
            if (Integer.parseInt(request.getParam("token")) == lockToken) {
                lockOwner = null;
            }
            respond(request, 204, "");
        } else if (lockOwner == null) {
            problem(request, isRead ? 404 : 409, isRead ? "not-found" : "lost", "not-applied");
        } else {
            succeed(request);
        }
    }

    /** The page's only key is the cursor of the request. */
    private static void feedPage(HttpServerRequest request) {
        String cursor = request.getHeader("Last-Event-ID");
        respond(
                request,
                200,
                """
                {"events":[{"key":"%s","deleted":true}],"cursor":"%s-next","caughtUp":true}
                """
                        .formatted(cursor, cursor));
    }

    /** Responds to a write, or to a batch of one. An empty read is not described. */
    private static void partialWrite(HttpServerRequest request, String read) {
        String fields = "\"status\":204,\"partial\":true";
        request.response().putHeader("Coterie-Partial", "true");
        if (!read.isEmpty()) {
            request.response().putHeader("Coterie-Partial-Read", read);
            fields += ",\"partialRead\":\"" + read + "\"";
        }
        respond(request, 200, "{" + fields + "}");
    }

    private static void partialMiss(HttpServerRequest request, String header, String value) {
        request.response().putHeader(header, value);
        miss(request);
    }

    private static void miss(HttpServerRequest request) {
        request.response().putHeader("Coterie-Coordinator", "n1");
        problem(request, 404, "not-found", "not-applied");
    }

    private static void problem(
            HttpServerRequest request, int status, String code, String outcome) {
        respond(request, status, problem(code, outcome).encode());
    }

    private static JsonObject problem(String code, String outcome) {
        return JsonObject.of("type", "urn:coterie:problem:" + code, "outcome", outcome);
    }

    private static void respond(HttpServerRequest request, int status, String body) {
        request.response().setStatusCode(status).end(body);
    }
}
