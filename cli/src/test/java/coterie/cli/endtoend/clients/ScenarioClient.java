package coterie.cli.endtoend.clients;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.command.BuildVersion;
import coterie.client.Coterie;
import coterie.client.Request;
import coterie.client.Response;
import coterie.ring.await.Await;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.io.IOException;
import java.net.URLDecoder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** One client's part in a scenario: its driver, its variables and its mock nodes. */
final class ScenarioClient implements AutoCloseable {

    /** Runs a step with one of the clients, and returns the result. */
    interface Driver {
        String run(String step) throws Exception;
    }

    private static final Pattern VARIABLE = Pattern.compile("\\$([A-Z0-9]+)");

    /** Enough for the rotation to reach every node several times. */
    private static final int ROUNDS = 9;

    private final String language;
    private final Driver driver;
    private final Map<String, String> variables;
    private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
    private ScriptedNodes mocks;
    private boolean skipsScenario;
    private int scenarios;

    ScenarioClient(String language, Driver driver, Map<String, String> variables) {
        this.language = language;
        this.driver = driver;
        this.variables = new HashMap<>(variables);
    }

    void beginScenario() throws Exception {
        skipsScenario = false;
        variables.put("BUCKET", language + "." + ++scenarios);
        check("connect $NODES");
        check("use $BUCKET");
    }

    void check(String line) throws Exception {
        if (skipsScenario) {
            return;
        }
        String[] sides =
                VARIABLE.matcher(line)
                        .replaceAll(name -> Matcher.quoteReplacement(variables.get(name.group(1))))
                        .split(" -> ", 2);
        List<String> words = List.of(sides[0].split(" ", -1));
        String result =
                switch (words.getFirst()) {
                    case "store", "strong-store" -> store(sides[0].split(" ", 4));
                    case "post" -> post(words.get(1), words.get(2));
                    case "stored" -> stored(words.get(1), words.get(2));
                    case "stored-type", "strong-stored-type" ->
                            send(Request.of("GET", path(words.getFirst(), words.get(1))))
                                    .header("Content-Type");
                    case "mock" -> mock(words.subList(1, words.size()));
                    case "sent" -> mocks.sent();
                    case "used" -> mocks.used();
                    case "last" -> mocks.last();
                    case "attempts" -> mocks.attempts();
                    case "request-ids" -> mocks.requestIds();
                    case "batches" -> mocks.batches();
                    case "batch-ids" -> mocks.batchIds();
                    case "batch-attempts" -> mocks.batchAttempts();
                    case "ttls" -> mocks.ttls();
                    case "agents" -> agents();
                    case "await" -> {
                        Await.until(
                                "the mocks of " + language + " are " + words.get(1),
                                () -> mocks.is(words.get(1)));
                        yield "ok";
                    }
                    case "except" -> {
                        skipsScenario = language.startsWith(words.get(1));
                        yield "ok";
                    }
                    case "health" -> mocks.setHealth(words.get(1), words.get(2));
                    case "avoid" -> avoid(words.get(1), sides[0].split(" ", 3)[2]);
                    case "reach" -> reach(words.get(1), sides[0].split(" ", 3)[2]);
                    default -> driver.run(sides[0]);
                };
        assertThat(result)
                .as("%s: %s", language, line)
                .isIn(List.of((sides.length > 1 ? sides[1] : "ok").split(" or ", -1)));
    }

    /** Repeats the steps, and continues for some rounds after the fault. */
    void repeat(String steps, CountDownLatch running, Future<?> fault) throws Exception {
        List<String> items = new ArrayList<>();
        try {
            round(steps, items);
        } finally {
            running.countDown();
        }
        while (!fault.isDone()) {
            round(steps, items);
        }
        for (int round = 0; round < ROUNDS; round++) {
            round(steps, items);
        }
        variables.put("ITEMS", JavaDriver.sorted(items));
        variables.put("COUNT", Integer.toString(items.size()));
    }

    private void round(String steps, List<String> items) throws Exception {
        items.add("item" + items.size());
        variables.put("ITEM", items.getLast());
        for (String step : steps.split("; ", -1)) {
            check(step);
        }
    }

    /** One response reveals the node's health, and a probe that was in flight may hide it once. */
    private String avoid(String node, String step) throws Exception {
        int before = mocks.requestsTo(node);
        for (int round = 0; round < ROUNDS; round++) {
            check(step);
        }
        int requests = mocks.requestsTo(node) - before;
        return requests <= 2 ? "ok" : requests + " requests";
    }

    private String reach(String node, String step) throws Exception {
        int before = mocks.requestsTo(node);
        while (mocks.requestsTo(node) == before) {
            check(step);
        }
        return "ok";
    }

    private String agents() throws IOException {
        String version = BuildVersion.current();
        return mocks.agents()
                .replace("/" + version, "/VERSION")
                .replace("/" + version.replace("-SNAPSHOT", ".dev0"), "/VERSION");
    }

    private String store(String[] words) {
        String text = words.length > 3 ? words[3] : "";
        byte[] body =
                URLDecoder.decode(new String(text.getBytes(UTF_8), ISO_8859_1), ISO_8859_1)
                        .getBytes(ISO_8859_1);
        send(Request.of("PUT", path(words[0], words[1])).withBody(words[2], body));
        return "ok";
    }

    private String post(String path, String json) {
        send(Request.of("POST", path).withBody("application/json", json.getBytes(UTF_8)));
        return "ok";
    }

    private String stored(String key, String text) {
        String value = new String(send(Request.of("GET", path("stored", key))).body(), UTF_8);
        return value.contains(text) ? "ok" : value;
    }

    private String path(String step, String key) {
        String space = step.startsWith("strong-") ? "/v1/strong/" : "/v1/kv/";
        return space + variables.get("BUCKET") + "/" + key;
    }

    private Response send(Request request) {
        try (Coterie client =
                Coterie.builder(variables.get("NODE2")).timeout(Duration.ofSeconds(60)).build()) {
            return client.send(request).join().successful();
        }
    }

    private String mock(List<String> responses) throws Exception {
        mocks = new ScriptedNodes(vertx, responses);
        List.of("A", "B", "C").forEach(node -> variables.put(node, mocks.url(node)));
        // The timeout exceeds the test's, so only hedging gets past a silent node.
        check("connect $A,$B timeout=3600");
        check("use $BUCKET");
        return "ok";
    }

    @Override
    public void close() {
        vertx.close().await();
    }
}
