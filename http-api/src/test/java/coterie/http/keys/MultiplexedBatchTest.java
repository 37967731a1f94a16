package coterie.http.keys;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.PartialRead;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.http.ApiServer;
import coterie.http.RawClient;
import coterie.http.protocol.Json;
import coterie.ring.Key;
import coterie.ring.await.Await;
import coterie.storage.version.CausalContext;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class MultiplexedBatchTest {

    private static final String TYPE = "Content-Type: " + MultiplexedBatch.CONTENT_TYPE;
    private static final List<String> RESULT_HEADERS =
            List.of(
                    "content-type",
                    "coterie-context",
                    "coterie-expires",
                    "coterie-siblings",
                    "coterie-partial",
                    "coterie-partial-read",
                    "retry-after");

    @AutoClose private final ApiServer api = BatchRouteTest.server(10_000, 16 << 20);
    @AutoClose private final ApiServer twin = BatchRouteTest.server(10_000, 16 << 20);

    /** Each character of the body is one byte. */
    private record Call(String method, String path, Map<String, String> headers, String body) {
        static Call get(String key) {
            return new Call("GET", "/v1/kv/b/" + key, Map.of(), "");
        }
    }

    private record Result(int status, Map<String, String> headers, String body) {}

    private static byte[] frame(List<Call> calls) {
        List<Map<String, Object>> entries = new ArrayList<>();
        StringBuilder bodies = new StringBuilder("\n");
        for (Call call : calls) {
            Map<String, Object> entry = new LinkedHashMap<>(call.headers());
            entry.putAll(Map.of("method", call.method(), "path", call.path()));
            entry.put("length", call.body().length());
            entries.add(entry);
            bodies.append(call.body());
        }
        return (new String(Json.bytes(entries), ISO_8859_1) + bodies).getBytes(ISO_8859_1);
    }

    /** Returns the results of the next frame by their index, or none at the end. */
    private static SortedMap<Integer, Result> readFrame(InputStream in) throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int next = in.read(); next >= 0 && next != '\n'; next = in.read()) {
            line.write(next);
        }
        SortedMap<Integer, Result> results = new TreeMap<>();
        for (JsonNode entry : new JsonMapper().readTree(line.toByteArray())) {
            Map<String, String> headers = new TreeMap<>();
            entry.forEachEntry((name, value) -> {
                if (value.isString()) {
                    headers.put(name, value.stringValue(null));
                }
            });
            String body = new String(in.readNBytes(entry.path("length").asInt()), ISO_8859_1);
            results.put(
                    entry.get("index").intValue(),
                    new Result(entry.get("status").intValue(), headers, body));
        }
        return results;
    }

    private RawClient.Response post(byte[] body, String... headers) {
        List<String> all = new ArrayList<>(List.of(headers));
        all.add(TYPE);
        try (RawClient client = api.client()) {
            return client.request("POST", "/v1/batch", body, all.toArray(String[]::new));
        }
    }

    private List<Result> multiplex(Call... calls) throws IOException {
        RawClient.Response response = post(frame(List.of(calls)));
        assertThat(response.status()).as(response.text()).isEqualTo(200);
        InputStream in = new ByteArrayInputStream(response.body());
        SortedMap<Integer, Result> results = new TreeMap<>();
        while (in.available() > 0) {
            results.putAll(readFrame(in));
        }
        assertThat(results).hasSize(calls.length);
        return List.copyOf(results.values());
    }

    private Result sendAloneToTwin(Call call) {
        try (RawClient client = twin.client()) {
            RawClient.Response response =
                    client.request(
                            call.method(),
                            call.path(),
                            call.method().equals("PUT") ? call.body().getBytes(ISO_8859_1) : null,
                            call.headers().entrySet().stream()
                                    .map(header -> header.getKey() + ": " + header.getValue())
                                    .toArray(String[]::new));
            Map<String, String> headers = new TreeMap<>(response.headers());
            headers.keySet().retainAll(RESULT_HEADERS);
            return new Result(response.status(), headers, new String(response.body(), ISO_8859_1));
        }
    }

    private void onBoth(Consumer<ApiServer> step) {
        step.accept(api);
        step.accept(twin);
    }

    @Test
    void eachRequestHasTheEffectAndTheResponseThatItWouldHaveAlone() throws IOException {
        onBoth(server -> server.store.clusterMillis = 1_795_255_200_000L);
        SplittableRandom random = new SplittableRandom(1);
        Map<String, String> contexts = new HashMap<>();
        List<Integer> statuses = new ArrayList<>();
        for (int i = 0; i < 400; i++) {
            Call call = randomCall(random, contexts);
            injectOutcome(random.nextInt(24));

            Result result = multiplex(call).getFirst();

            assertThat(result).as("%s", call).isEqualTo(sendAloneToTwin(call));
            statuses.add(result.status());
            contexts.put(call.path(), result.headers().getOrDefault("coterie-context", "damaged"));
        }
        assertThat(statuses).contains(200, 204, 300, 400, 404, 429, 503);
        assertThat(api.store.puts.stream().map(put -> List.of(put.action(), put.options())))
                .isEqualTo(
                        twin.store.puts.stream()
                                .map(put -> List.of(put.action(), put.options()))
                                .toList());
    }

    private void injectOutcome(int kind) {
        onBoth(server -> {
            Failure failure =
                    switch (kind) {
                        case 0 -> Failure.Overloaded.OVERLOADED;
                        case 1 -> new Failure.NotReady("starting");
                        default -> null;
                    };
            server.store.nextRead = failure;
            server.store.nextWrite = failure;
            if (kind == 2 || kind == 3) {
                server.store.nextWrite =
                        new WriteOutcome.Written(CausalContext.EMPTY, server.store.receipt(2))
                                .asPartial(PartialRead.SOME_PRIMARIES);
                server.store.nextRead =
                        new ReadOutcome.Read(
                                server.store.siblings(Key.of("b", "k".getBytes(UTF_8))),
                                server.store.receipt(2),
                                null,
                                new Failure.QuorumNotMet(
                                        2, 1, List.of(), Failure.Outcome.NOTHING_DONE),
                                kind == 2);
            }
        });
    }

    private static Call randomCall(SplittableRandom random, Map<String, String> contexts) {
        String method = pick(random, "GET", "GET", "PUT", "PUT", "DELETE");
        String path = "/v1/kv/b/" + pick(random, "k", "a%2Fb/c", "%FF%00", "%2E", "%zz");
        Map<String, String> headers = new TreeMap<>();
        if (random.nextBoolean() && contexts.containsKey(path)) {
            headers.put("coterie-context", contexts.get(path));
        }
        if (!method.equals("GET") && random.nextBoolean()) {
            headers.put("coterie-overwrite", pick(random, "true", "false", "TRUE", "maybe"));
            headers.put("coterie-attempt", HexFormat.of().toHexDigits(random.nextLong()) + ".1");
        }
        if (!method.equals("PUT")) {
            return new Call(method, path, headers, "");
        }
        if (random.nextBoolean()) {
            headers.put("content-type", pick(random, "application/json", "text/plain; a=é", ""));
        }
        if (random.nextInt(3) == 0) {
            headers.put("coterie-ttl", pick(random, "1h", "keep", "none", "soon"));
        } else if (random.nextInt(4) == 0) {
            headers.put("coterie-expires", pick(random, "2999-01-01T00:00:00Z", "tomorrow"));
        }
        return new Call(method, path, headers, pick(random, "", "{\"a\":\n1}", "\n\0ÿ]\n"));
    }

    private static String pick(SplittableRandom random, String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    @Test
    void aSlowRequestHoldsNoOtherEvenForTheSameKey() throws IOException, InterruptedException {
        api.store.holdsResponses = true;
        Call put = new Call("PUT", "/v1/kv/b/k", Map.of(), "v");
        HttpRequest request =
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + api.port() + "/v1/batch"))
                        .header("Content-Type", MultiplexedBatch.CONTENT_TYPE)
                        .POST(
                                HttpRequest.BodyPublishers.ofByteArray(
                                        frame(List.of(put, Call.get("k"), Call.get("other")))))
                        .build();
        try (HttpClient client =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            var response = client.sendAsync(request, HttpResponse.BodyHandlers.ofInputStream());
            Await.until("all requests have started", () -> api.store.heldResponses.size() == 3);
            Runnable first = api.store.heldResponses.take();
            Runnable second = api.store.heldResponses.take();

            api.store.heldResponses.take().run();
            try (InputStream in = Await.result(response).body()) {
                assertThat(readFrame(in)).containsOnlyKeys(2);
                second.run();
                assertThat(readFrame(in)).containsOnlyKeys(1);
                first.run();
                assertThat(readFrame(in)).containsOnlyKeys(0);
                assertThat(in.read()).isEqualTo(-1);
            }
        }
    }

    @Test
    void aLargeValueMustBeRequestedAlone() throws IOException {
        api.store.storeLarge("b", "large", MultiplexedBatch.MAX_VALUE_BYTES + 1);
        api.store.storeLarge("b", "medium", MultiplexedBatch.MAX_VALUE_BYTES - 1_000);
        List<Call> calls = new ArrayList<>(Collections.nCopies(63, Call.get("medium")));
        calls.add(Call.get("large"));

        List<Result> results = multiplex(calls.toArray(Call[]::new));

        assertThat(results.getLast()).isEqualTo(new Result(303, Map.of(), ""));
        assertThat(results.subList(0, 63))
                .allMatch(result ->
                        result.body().length() == MultiplexedBatch.MAX_VALUE_BYTES - 1_000);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    POST   | /v1/kv/b/k        | coterie-ttl     | 1h   |   | GET, PUT or DELETE
                    GET    | /v1/strong/b/k    | coterie-context | c    |   | /v1/kv/BUCKET/KEY
                    GET    | /v1/kv/b          | coterie-context | c    |   | /v1/kv/BUCKET/KEY
                    GET    | /v1/kv/b/k?wait=1 | coterie-context | c    |   | without a query
                    PUT    | /v1/kv/b/k        | coterie-fence   | l:1  |   | 'coterie-fence'
                    DELETE | /v1/kv/b/k        | coterie-ttl     | 1h   |   | does not apply to DELETE
                    GET    | /v1/kv/b/k        | coterie-attempt | a    |   | does not apply to GET
                    DELETE | /v1/kv/b/k        | coterie-attempt | a    | v | has a body
                    PUT    | /v1/kv/b/k        | content-type    | a\bb |   | control character
                    """)
    void anInvalidRequestFailsAlone(
            String method, String path, String header, String value, String body, String message)
            throws IOException {
        Call invalid = new Call(method, path, Map.of(header, value), body == null ? "" : body);

        List<Result> results = multiplex(invalid, new Call("PUT", "/v1/kv/b/k", Map.of(), "w"));

        assertThat(results).extracting(Result::status).containsExactly(400, 204);
        assertThat(results.getFirst().body()).contains("request 0", message);
        assertThat(api.store.puts).hasSize(1);
    }

    @Test
    void aValueAboveTheLimitFailsAlone() throws IOException {
        String value = "v".repeat(ApiServer.MAX_VALUE_BYTES + 1);

        assertThat(multiplex(new Call("PUT", "/v1/kv/b/k", Map.of(), value), Call.get("k")))
                .extracting(Result::status)
                .containsExactly(413, 404);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "[]\n",
                "PUT\n",
                "[PUT]",
                "[PUT]\n",
                "[PUT]\nvv",
                "[PUT] \nv",
                "[PUT,1]\nv",
                "[PUT,{\"length\":-1}]\n",
                "[PUT,{\"length\":\"1\"}]\nvv",
                "[PUT,{\"length\":4294967296}]\nv",
                "[PUT,{\"length\":2147483647},{\"length\":2147483647},{\"length\":2}]\nv"
            })
    void aMalformedFrameChangesNothing(String frame) {
        String put = "{\"method\":\"PUT\",\"path\":\"/v1/kv/b/k\",\"length\":1}";

        assertThat(post(frame.replace("PUT", put).getBytes(UTF_8)).status()).isEqualTo(400);
        assertThat(api.store.puts).isEmpty();
    }

    @Test
    void theBatchHasLimitsAndNoAttemptOfItsOwn() {
        byte[] frame = frame(List.of(Call.get("k")));

        assertThat(post(frame(Collections.nCopies(65, Call.get("k")))).text())
                .contains("413", "at most 64");
        assertThat(post(frame, "Coterie-Attempt: 0123456789abcdef.1").status()).isEqualTo(400);
        assertThat(post(frame, "Coterie-Fence: l:1").status()).isEqualTo(400);
        assertThat(api.store.gets).isEmpty();
    }

    @Test
    void theHeadersOfTheBatchApplyToEachRequest() {
        RawClient.Response response =
                post(frame(List.of(Call.get("a"), Call.get("b"))), "Coterie-N: 2");

        assertThat(response.headers()).containsKeys("coterie-epoch", "coterie-coordinator");
        assertThat(api.store.gets).extracting(get -> get.n()).containsExactly(2, 2);
    }
}
