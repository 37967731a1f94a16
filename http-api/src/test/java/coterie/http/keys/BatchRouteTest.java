package coterie.http.keys;

import static coterie.http.BadInputTest.assertProblem;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import coterie.cluster.api.Failure;
import coterie.cluster.api.PartialRead;
import coterie.cluster.api.QuorumReceipt;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.Command;
import coterie.http.ApiServer;
import coterie.http.FakeStore;
import coterie.http.RawClient;
import coterie.http.edge.ClientLimits;
import coterie.http.edge.Subrequests;
import coterie.http.edge.TrustedProxies;
import coterie.ring.Epoch;
import coterie.ring.await.Await;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Siblings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

class BatchRouteTest {

    private static final String NDJSON = "Content-Type: application/x-ndjson";
    private static final String JSON = "Content-Type: application/json";

    @AutoClose private final ApiServer api = server(10_000, 16 << 20);

    static ApiServer server(int requests, long bytes) {
        return new ApiServer(
                new ClientLimits(
                        100,
                        requests,
                        1,
                        bytes,
                        100,
                        1_000,
                        Duration.ofHours(1),
                        Duration.ofHours(1),
                        TrustedProxies.NONE),
                ApiServer.OPEN_ACCESS);
    }

    private static String op(String op, String key, String extraFields) {
        return ("{'op':'" + op + "','bucket':'b','key':'" + key + "'" + extraFields + "}")
                .replace('\'', '"');
    }

    private static String lines(int count, IntFunction<String> line) {
        return IntStream.range(0, count).mapToObj(line).collect(Collectors.joining("\n"));
    }

    private JsonNode sendBatch(List<String> requests, String... headers) {
        List<String> allHeaders = new ArrayList<>(List.of(headers));
        allHeaders.add(JSON);
        RawClient.Response response =
                api.send(
                        "POST",
                        "/v1/batch",
                        "{\"requests\":[" + String.join(",", requests) + "]}",
                        allHeaders.toArray(String[]::new));
        assertThat(response.status()).as(response.text()).isEqualTo(200);
        return response.json().get("results");
    }

    private static List<Integer> statuses(JsonNode results) {
        return results.valueStream().map(result -> result.get("status").intValue()).toList();
    }

    private static RawClient startBatch(ApiServer server, String body) {
        return server.client()
                .send(
                        "POST /v1/batch HTTP/1.1\r\nHost: x\r\n"
                                + NDJSON
                                + "\r\nContent-Length: "
                                + body.length()
                                + "\r\n\r\n"
                                + body);
    }

    /** The round trips let the event loop run its pending tasks. */
    private static void runEventLoop(ApiServer server, int roundTrips) {
        for (int i = 0; i < roundTrips; i++) {
            server.request("GET", "/health/live");
        }
    }

    private static void await(ApiServer server, BooleanSupplier condition) {
        runEventLoop(server, 3);
        Await.until("the server is in the expected state", condition::getAsBoolean);
    }

    private static void awaitQuotaRelease(ApiServer server) {
        await(
                server,
                () ->
                        server.registry.get("coterie.http.requests.running").gauge().value() == 0
                                && server.registry.get("coterie.http.held.bytes").gauge().value()
                                        < 500);
    }

    @ParameterizedTest
    @CsvSource({
        "SOME_PRIMARIES, some-primaries",
        "ONLY_FALLBACKS, only-fallbacks",
        "NO_QUORUM, no-quorum"
    })
    void onlyThePartialWriteIsMarkedPartial(PartialRead read, String name) {
        QuorumReceipt receipt = new QuorumReceipt(List.of(), 2, FakeStore.N1, Epoch.FIRST);
        WriteOutcome partial =
                new WriteOutcome.Written(CausalContext.EMPTY, receipt).asPartial(read);
        api.store.nextWrite = partial;
        assertThat(api.put("/v1/kv/b/k", "v").header("Coterie-Partial-Read")).isEqualTo(name);
        api.store.nextWrite = partial;

        JsonNode results = sendBatch(List.of(op("delete", "a", ""), op("delete", "a", "")));

        assertThat(results.valueStream().map(result -> result.path("partial").asBoolean()))
                .containsExactly(true, false);
        assertThat(results.findValuesAsString("partialRead")).containsExactly(name);
    }

    @ParameterizedTest
    @ValueSource(strings = {"Coterie-Overwrite: true", "Coterie-Overwrite: false", "Coterie-W: 1"})
    void onlyAPartialWriteHasBothHeadersWhateverItsRequestNames(String header) {
        api.store.nextWrite =
                new WriteOutcome.Written(CausalContext.EMPTY, api.store.receipt(1))
                        .asPartial(PartialRead.SOME_PRIMARIES);

        var partial = api.put("/v1/kv/b/k", "v", header);
        var whole = api.put("/v1/kv/b/k", "v", header);

        assertThat(partial.header("Coterie-Partial")).isEqualTo("true");
        assertThat(partial.header("Coterie-Partial-Read")).isEqualTo("some-primaries");
        assertThat(whole.header("Coterie-Partial")).isNull();
        assertThat(whole.header("Coterie-Partial-Read")).isNull();
    }

    @ParameterizedTest
    @CsvSource({"GET, true, ", "HEAD, true, true", "GET, false, true", "HEAD, false, true"})
    void onlyAGetThatLacksOnlyAMajorityIsNotMarkedPartial(
            String method, boolean lacksOnlyMajority, @Nullable String mark) {
        api.store.nextRead =
                new ReadOutcome.Read(
                        Siblings.NONE,
                        api.store.receipt(1),
                        null,
                        new Failure.QuorumNotMet(1, 1, List.of(), Failure.Outcome.NOTHING_DONE),
                        lacksOnlyMajority);

        var response = api.request(method, "/v1/kv/b/k", "Coterie-Overlap: true");

        assertThat(response.header("Coterie-Partial")).isEqualTo(mark);
        assertThat(response.header("Coterie-Partial-Read")).isNotNull();
    }

    @Test
    void partialReadsAndMapUpdatesLackTheFieldThatReleasedClientsReject() {
        QuorumReceipt receipt = api.store.receipt(2);
        api.store.nextWrite =
                new WriteOutcome.Written(CausalContext.EMPTY, receipt)
                        .asPartial(PartialRead.SOME_PRIMARIES);
        api.store.nextRead =
                new ReadOutcome.Read(
                        Siblings.NONE,
                        receipt,
                        null,
                        new Failure.QuorumNotMet(2, 1, List.of(), Failure.Outcome.NOTHING_DONE),
                        false);

        JsonNode results =
                sendBatch(List.of(op("get", "a", ""), op("update", "a", ",'clear':['f']")));

        assertThat(results.findValuesAsString("partialRead"))
                .containsExactly("no-quorum", "some-primaries");
        assertThat(results.findValues("partial")).isEmpty();
    }

    @Test
    void batchResultsMatchThoseOfIndividualRequests() {
        JsonNode results =
                sendBatch(
                        List.of(
                                op("put", "ü 100%25", ",'json':{'a': 1.10}"),
                                op("get", "ü 100%25", ""),
                                op("put", "k", ",'text':'one'"),
                                op("put", "k", ",'base64':'AAE='"),
                                op("get", "k", ""),
                                op("delete", "k", ""),
                                op("get", "k", ""),
                                op("get", "never", "")));

        assertThat(statuses(results)).containsExactly(204, 200, 204, 204, 300, 204, 404, 404);
        assertThat(api.request("GET", "/v1/kv/b/%C3%BC%20100%25").text())
                .isEqualTo("{\"a\": 1.10}");
        assertThat(results.get(4).get("siblings")).hasSize(2);
        assertThat(results.get(6).get("context").asString())
                .isEqualTo(api.request("GET", "/v1/kv/b/k").requiredHeader("Coterie-Context"));
        assertThat(results.get(7).at("/problem/type").asString()).endsWith(":not-found");

        String context = results.get(1).get("context").asString();
        assertThat(
                        statuses(
                                sendBatch(
                                        List.of(
                                                op(
                                                        "put",
                                                        "ü 100%25",
                                                        ",'text':'x','context':'" + context + "'"),
                                                op("get", "ü 100%25", "")))))
                .containsExactly(204, 200);
        assertThat(
                        api.registry
                                .get("coterie.operation.duration")
                                .tag("operation", "put")
                                .timer()
                                .count())
                .isEqualTo(4);
    }

    @Test
    void ndjsonResultStaysOnOneLineWhenValueHasLineBreaks() {
        api.put("/v1/kv/b/k", "{\n}", JSON);

        RawClient.Response response =
                api.send(
                        "POST",
                        "/v1/batch",
                        "\uFEFF"
                                + op("put", "j", ",'json':[1]")
                                + "\r\n\r\n"
                                + op("get", "k", "")
                                + op("get", "j", ""),
                        NDJSON);

        assertThat(response.requiredHeader("Content-Type")).isEqualTo("application/x-ndjson");
        assertThat(response.text().lines())
                .satisfiesExactly(
                        line -> assertThat(line).startsWith("{\"status\":204,"),
                        line -> assertThat(line).endsWith("\"base64\":\"ewp9\"}]}"),
                        line -> assertThat(line).endsWith("\"json\":[1]}]}"));
    }

    @Test
    void aBadKeyValueOrContextFailsOnlyItsOwnRequest() {
        api.store.nextRead = Failure.Overloaded.OVERLOADED;

        JsonNode results =
                sendBatch(
                        List.of(
                                op("get", "x".repeat(401), ""),
                                op("get", "", ""),
                                op("put", "k", ""),
                                op("get", "k", ",'text':'v'"),
                                op("put", "k", ",'text':'" + "v".repeat(1_001) + "'"),
                                op("put", "k", ",'base64':'?'"),
                                op("delete", "k", ",'context':'AAAA'"),
                                op("get", "k", ""),
                                op("put", "k", ",'text':'v'")));

        assertThat(statuses(results)).containsExactly(414, 400, 400, 400, 413, 400, 400, 429, 204);
        assertThat(api.store.puts).hasSize(1);
    }

    /** Requests whose end is evident in either form of the body, and what their problem says. */
    static Stream<Arguments> badRequests() {
        return Stream.of(
                arguments(op("swap", "k", ""), "has 'swap' as op"),
                arguments(op("get", "k", ",'kye':'k'"), "has 'kye'"),
                arguments(op("get", "k", ",'key':'k'"), "has 'key'"),
                arguments(op("put", "k", ",'text':{'a':['}']}"), "as text"),
                arguments("{\"bucket\":\"b\",\"key\":\"k\"}", "lacks 'op'"),
                arguments("[]", "is '['"),
                arguments("null", "is 'null'"),
                arguments("{\0\0\0}", "UTF-8"),
                arguments(op("put", "k", ",'json':NaN"), "NaN"),
                arguments(op("put", "k", ",'text':'\\x'"), "escape"),
                arguments(op("put", "k", ",'json':" + "1".repeat(2_000)), "Number value length"),
                arguments(
                        op("put", "k", ",'json':" + "[".repeat(100_000) + "]".repeat(100_000)),
                        "nesting depth"),
                arguments(
                        op("update", "k", ",'increment':{'" + "x".repeat(60_000) + "':1}"),
                        "Name length"));
    }

    @ParameterizedTest(name = "{1}")
    @MethodSource("badRequests")
    void aMalformedRequestFailsAlone(String bad, String expectedDetail) {
        JsonNode results =
                sendBatch(
                        List.of(
                                op("put", "a", ",'text':'\\\\'"),
                                bad,
                                op("put", "b", ",'json':1")));

        assertThat(statuses(results)).containsExactly(204, 400, 204);
        assertThat(results.at("/1/problem/detail").asString())
                .contains("requests[1] in line 1", expectedDetail);
        assertSecondLineFailsAlone(bad, expectedDetail);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'op':'get','bucket':'b','key':",
                "{'op':'get','bucket':'b','key':'k'",
                "{'op':'get','bucket':'b','key':'k",
                "{'op':'get','bucket':'b','key':'a'b'}",
                "{'op':'put','bucket':'b','key':'k','text':'v'}}",
                "{'op':'put','bucket':'b','key':'k','text':'v'} 1",
                "op,bucket,key"
            })
    void aLineWithUnmatchedBracketsOrQuotesFailsAlone(String line) {
        assertSecondLineFailsAlone(line.replace('\'', '"'), "");
        assertThat(api.store.puts).hasSize(2);
    }

    private void assertSecondLineFailsAlone(String line, String expectedDetail) {
        String body =
                String.join(
                        "\n",
                        op("put", "c", ",'text':'\\'}'"),
                        line,
                        op("put", "d", ",'json':[2]"));

        assertThat(api.send("POST", "/v1/batch", body, NDJSON).text().lines())
                .satisfiesExactly(
                        first -> assertThat(first).startsWith("{\"status\":204"),
                        bad -> assertThat(bad).contains("\"status\":400", "line 2", expectedDetail),
                        last -> assertThat(last).startsWith("{\"status\":204"));
        assertThat(api.request("GET", "/v1/kv/b/d").text()).isEqualTo("[2]");
    }

    @Test
    void mistakesInTwoLinesDoNotMergeTheLinesBetweenThem() {
        String get = op("get", "k", "");
        String body = String.join("\n", get.replace("}", ""), get, get + "}");

        assertThat(api.send("POST", "/v1/batch", body, NDJSON).text().lines())
                .map(line -> line.substring("{\"status\":".length(), line.indexOf(',')))
                .containsExactly("400", "404", "400");
    }

    @Test
    void aValueInAnUnfinishedRequestIsNotTakenForARequest() {
        String put = op("put", "k", ",'text':'v'");
        String unfinished = "{\"op\":\"put\",\"json\":\n  " + put;
        assertProblem(
                api.send("POST", "/v1/batch", put + "\n" + unfinished, NDJSON),
                400,
                "bad-request",
                "line 2");
        for (String rest : List.of("," + unfinished + "]}", put + "]}", ",]}", "]", "]}1", "")) {
            assertProblem(
                    api.send("POST", "/v1/batch", "{\"requests\":[" + put + rest, JSON),
                    400,
                    "bad-request",
                    "");
        }
        assertThat(api.store.puts).isEmpty();
    }

    @Test
    void aBatchAboveTheLimitOnBufferedBodiesNamesThatLimit() {
        try (ApiServer small = server(100, 1 << 20)) {
            assertProblem(
                    small.send("POST", "/v1/batch", " ".repeat(2 << 20), NDJSON),
                    413,
                    "value-too-large",
                    "limits.bytes");
        }
    }

    @Test
    void batchOverItsLimitsOrWithSingleKeyHeadersIsRejected() {
        String put = op("put", "k", ",'text':'v'");
        assertProblem(
                api.send("POST", "/v1/batch", lines(1_001, _ -> put), NDJSON),
                413,
                "value-too-large",
                "1000 requests");
        assertProblem(
                api.send("POST", "/v1/batch", put + " ".repeat(8 << 20), NDJSON),
                413,
                "value-too-large",
                "the batch size limit of 8388608 bytes");
        assertProblem(api.send("POST", "/v1/batch", " ", NDJSON), 400, "bad-request", "no request");
        assertProblem(api.send("POST", "/v1/batch", put, JSON), 400, "bad-request", "x-ndjson");
        assertProblem(api.send("POST", "/v1/batch", put), 400, "bad-request", "Content-Type");
        for (String header :
                List.of(
                        "Coterie-Context",
                        "If-Match",
                        "Coterie-Request-Id",
                        "Coterie-Fence",
                        "Coterie-R")) {
            assertProblem(
                    api.send("POST", "/v1/batch", put, NDJSON, header + ": x"),
                    400,
                    "bad-request",
                    header);
        }
        assertThat(api.store.puts).isEmpty();
        awaitQuotaRelease(api);
    }

    @Test
    void quorumHeadersApplyToEachRequest() {
        List<String> putAndGet = List.of(op("put", "k", ",'text':'v'"), op("get", "k", ""));

        assertThat(statuses(sendBatch(putAndGet, "Coterie-W: all", "Coterie-R: 4")))
                .containsExactly(204, 400);
        assertThat(api.store.puts.getFirst().options().w()).isEqualTo(ReplicaCount.Symbolic.ALL);
    }

    @Test
    void theRoleIsCheckedForEachRequest() {
        // Access tokens need cluster version 0.2, which this command sets, and a cluster id.
        api.store.commit(new Command.SetStrongCopies(3));
        String admin =
                "Authorization: Bearer "
                        + api.put("/v1/tokens/root", "{\"roles\":[\"admin\"]}")
                                .json()
                                .get("token")
                                .asString();
        String reader =
                "Authorization: Bearer "
                        + api.put("/v1/tokens/r", "{\"roles\":[\"read:b\"]}", admin)
                                .json()
                                .get("token")
                                .asString();

        JsonNode results =
                sendBatch(
                        List.of(
                                op("get", "k", ""),
                                op("get", "k", "").replace("\"b\"", "\"c\""),
                                op("delete", "k", "")),
                        reader);

        assertThat(statuses(results)).containsExactly(404, 403, 403);
    }

    @Test
    void resultsKeepTheirOrderAndRequestsForOneKeyRunSequentially() {
        api.store.holdsResponses = true;
        try (RawClient client =
                startBatch(
                        api,
                        lines(10, i -> op("put", i < 8 ? "k" + i : "k0", ",'text':'" + i + "'")))) {
            for (int expected : List.of(8, 1, 1)) {
                await(api, () -> api.store.heldResponses.size() >= expected);
                List<Runnable> responses = new ArrayList<>();
                api.store.heldResponses.drainTo(responses);
                assertThat(responses).hasSize(expected);
                Collections.reverse(responses);
                responses.forEach(Runnable::run);
            }
            assertThat(
                            client.receive()
                                    .text()
                                    .lines()
                                    .map(line -> line.replaceAll(".*\"key\":\"k(\\d)\".*", "$1")))
                    .containsExactly("0", "1", "2", "3", "4", "5", "6", "7", "0", "0");
        }
    }

    @Test
    void noRequestStartsAfterClientDisconnects() {
        api.store.holdsResponses = true;
        RawClient client = startBatch(api, lines(500, i -> op("put", "k" + i, ",'text':'v'")));
        await(api, () -> api.store.heldResponses.size() >= Subrequests.MAX_OUTSTANDING_PUTS);

        client.reset();
        await(api, () -> api.registry.get("coterie.http.connections").gauge().value() <= 1);
        api.store.heldResponses.forEach(Runnable::run);

        awaitQuotaRelease(api);
        assertThat(api.store.puts).hasSize(Subrequests.MAX_OUTSTANDING_PUTS);
    }

    @Test
    void aBatchSlowsDownAtTheRequestLimitInsteadOfFailing() {
        try (ApiServer limitedServer = server(3, 1 << 20)) {
            limitedServer.store.holdsResponses = true;
            try (RawClient client =
                    startBatch(limitedServer, lines(20, i -> op("put", "k" + i, ",'text':'v'")))) {
                await(limitedServer, () -> limitedServer.store.heldResponses.size() >= 3);
                assertThat(limitedServer.store.heldResponses).hasSize(3);
                limitedServer.store.holdsResponses = false;
                List.copyOf(limitedServer.store.heldResponses).forEach(Runnable::run);

                assertThat(client.receive().text().lines())
                        .hasSize(20)
                        .allMatch(line -> line.startsWith("{\"status\":204"));
            }
            assertThat(limitedServer.request("GET", "/v1/kv/b/k19").status()).isEqualTo(200);
        }
    }

    @Test
    @Tag("ci")
    void batchPausesWhileClientDoesNotRead() {
        api.store.storeLarge("b", "k", 64 << 10);
        try (RawClient client = startBatch(api, lines(1_000, _ -> op("get", "k", "")))) {
            await(api, () -> api.unsentResponses() > 0);
            await(
                    api,
                    () -> {
                        int reads = api.store.readCount();
                        runEventLoop(api, 50);
                        return api.store.readCount() == reads;
                    });
            assertThat(api.store.readCount()).isLessThan(500);

            assertThat(client.receive().text().lines())
                    .hasSize(1_000)
                    .allMatch(line -> line.startsWith("{\"status\":200"));
        }
        awaitQuotaRelease(api);
    }

    @Test
    void anExceptionFailsOneRequest() {
        api.store.failingGetNumber = 2;

        assertThat(
                        statuses(
                                sendBatch(
                                        List.of(
                                                op("get", "a", ""),
                                                op("get", "b", ""),
                                                op("get", "c", "")))))
                .containsExactly(404, 500, 404);
    }

    @Test
    void corruptedBodyNeverCausesInternalError() {
        String requests =
                op("put", "k%41", ",'json':{'a':[1,'ü']}")
                        + ","
                        + op("put", "t", ",'text':'x','contentType':'text/a; charset=latin1'")
                        + ","
                        + op("get", "k", ",'context':'AQ'");
        SplittableRandom random = new SplittableRandom(1);
        try (RawClient client = api.client()) {
            for (int i = 0; i < Integer.getInteger("fuzz.inputs", 2_000) / 4; i++) {
                boolean isNdjson = i % 2 == 0;
                byte[] body =
                        (isNdjson
                                        ? requests.replace(",{", "\n{")
                                        : "{\"requests\":[" + requests + "]}")
                                .getBytes(UTF_8);
                for (int changes = random.nextInt(1, 4); changes > 0; changes--) {
                    body[random.nextInt(body.length)] =
                            random.nextBoolean()
                                    ? body[random.nextInt(body.length)]
                                    : (byte) random.nextInt();
                }
                RawClient.Response response =
                        client.request("POST", "/v1/batch", body, isNdjson ? NDJSON : JSON);

                assertThat(response.status()).as(new String(body, UTF_8)).isIn(200, 400);
                assertThat(response.text())
                        .as(new String(body, UTF_8))
                        .doesNotContain("problem:internal");
            }
        }
    }
}
