package coterie.http;

import static coterie.http.BadInputTest.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import coterie.cluster.api.WriteOutcome;
import coterie.cluster.transport.PeerSettings;
import coterie.storage.update.Change;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** Input just past a limit is rejected with the name and the number of that limit. */
class InputLimitsTest {

    private static final String JSON = "Content-Type: application/json";
    private static final String BODY = "this route's body size limit";
    private static final String VALUE = "the value size limit";

    /** The largest record that nodes can exchange. */
    private static final int RECORD_BYTES =
            PeerSettings.Limits.forMaxValueBytes(ApiServer.MAX_VALUE_BYTES).frameBytes()
                    - (32 << 10);

    private static final Map<String, String> REQUIRED_QUERIES =
            Map.of(
                    "POST /v1/cluster/continue", "?without=n2",
                    "POST /v1/cluster/accept-loss", "?epoch=1");

    private record Limit(String name, int bytes) {}

    /** The routes that read a body. All others must respond without waiting for one. */
    private static final Map<String, Limit> LIMITS = new HashMap<>();

    /** A touch must have no body, so a declared length fails before any limit is checked. */
    private static final List<String> TOUCHES =
            List.of("PATCH /v1/kv/{bucket}/{key}", "PATCH /v1/strong/{bucket}/{key}");

    static {
        limit(
                VALUE,
                ApiServer.MAX_VALUE_BYTES,
                "PUT /v1/kv/{bucket}/{key}",
                "PUT /v1/kv-json/{bucket}/{key}",
                "PUT /v1/strong/{bucket}/{key}",
                "PUT /v1/strong-json/{bucket}/{key}");
        limit("the update size limit", 2 * ApiServer.MAX_VALUE_BYTES, "POST /v1/kv/{bucket}/{key}");
        limit(
                BODY,
                2 * RECORD_BYTES,
                "PUT /v1/kv-restore/{bucket}/{key}",
                "PUT /v1/kv-import/{bucket}/{key}");
        limit(BODY, RECORD_BYTES / 4, "PUT /v1/strong-restore/{bucket}/{key}");
        limit("the batch size limit", 8 << 20, "POST /v1/batch");
        limit(BODY, 8 << 20, "PUT /v1/transactions/{id}", "POST /v1/snapshot");
        limit(BODY, 2 << 20, "POST /v1/tokens");
        limit(BODY, 256, "POST /v1/cluster/fencing-floor");
        limit(BODY, 4_096, TOUCHES.toArray(String[]::new));
        limit(
                BODY,
                4_096,
                "POST /v1/strong/{bucket}/{key}",
                "POST /v1/locks/{name}",
                "PUT /v1/locks/{name}",
                "PUT /v1/buckets/{bucket}",
                "PATCH /v1/buckets/{bucket}",
                "PATCH /v1/cluster/members/{id}",
                "POST /v1/cluster/members/{id}/leave",
                "POST /v1/cluster/members/{id}/remove",
                "POST /v1/cluster/members/{id}/replace",
                "POST /v1/cluster/members/{id}/trust",
                "POST /v1/cluster/cancel",
                "POST /v1/cluster/continue",
                "POST /v1/cluster/accept-loss",
                "PUT /v1/tokens/{id}");
    }

    private final ApiServer api = new ApiServer(ApiServer.limits(1 << 30), ApiServer.OPEN_ACCESS);

    private static void limit(String name, int bytes, String... routes) {
        for (String route : routes) {
            LIMITS.put(route, new Limit(name, bytes));
        }
    }

    @AfterEach
    void stop() {
        api.close();
    }

    @TestFactory
    Stream<DynamicTest> eachRouteNamesItsLimitOnTheBody() {
        api.store.clusterMillis = 1_000_000; // for the expiry of a touch
        List<String> routes =
                api.routes().stream()
                        .flatMap(route ->
                                route.methods().stream()
                                        .map(method -> method + " " + route.path().template()))
                        .filter(route -> !route.matches("(GET|HEAD) .*"))
                        .toList();
        assertThat(routes).containsAll(LIMITS.keySet());
        return routes.stream().map(route -> dynamicTest(route, () -> check(route)));
    }

    private void check(String route) {
        Limit limit = LIMITS.get(route);
        if (limit == null) {
            RawClient.Response response = send(route, "Content-Length: 2000000000\r\n\r\n");
            assertThat(response.status()).as(response.text()).isNotEqualTo(413);
            return;
        }
        int bytes = limit.bytes() + 1;
        String excess = " exceeds " + limit.name() + " of " + limit.bytes() + " bytes";

        RawClient.Response declared = send(route, "Content-Length: " + bytes + "\r\n\r\n");
        if (TOUCHES.contains(route)) {
            assertProblem(declared, 400, "bad-request", "PATCH has a body of " + bytes + " bytes");
        } else {
            assertProblem(declared, 413, "value-too-large", "body of " + bytes + " bytes" + excess);
        }

        // The last chunk never follows.
        String chunk = Integer.toHexString(bytes) + "\r\n" + " ".repeat(bytes) + "\r\n";
        RawClient.Response chunked = send(route, "Transfer-Encoding: chunked\r\n\r\n" + chunk);
        assertProblem(chunked, 413, "value-too-large", "the body" + excess);
        assertThat(chunked.json().get("limit").asInt()).isEqualTo(limit.bytes());
    }

    private RawClient.Response send(String route, String framingAndBody) {
        String target =
                route.replaceAll("\\{\\w+}", "n1") + REQUIRED_QUERIES.getOrDefault(route, "");
        String expiry = TOUCHES.contains(route) ? "Coterie-TTL: 1h\r\n" : "";
        try (RawClient client = api.client()) {
            return client.send(target + " HTTP/1.1\r\nHost: localhost\r\n" + JSON + "\r\n")
                    .send(expiry + framingAndBody)
                    .receive();
        }
    }

    @Test
    void aRequestOfABatchNamesTheLimitOfItsOwnKind() {
        String batch =
                """
                {"requests":[{"op":"put","bucket":"b","key":"k","text":"%s"},
                {"op":"update","bucket":"b","key":"m","assign":{"f":"%s"}}]}
                """
                        .formatted("x".repeat(1_001), "x".repeat(2_000));

        assertThat(api.send("POST", "/v1/batch", batch, JSON).text())
                .containsSubsequence(
                        "the value size limit of 1000 bytes",
                        "the update size limit of 2000 bytes");
    }

    @Test
    void aSnapshotNamesItsLimitOnKeys() {
        String keys =
                IntStream.range(0, 129)
                        .mapToObj(i -> "{\"bucket\":\"b\",\"key\":\"k" + i + "\"}")
                        .collect(Collectors.joining(",", "{\"keys\":[", "]}"));

        assertProblem(
                api.send("POST", "/v1/snapshot", keys), 400, "bad-request", "129 keys", "1 to 128");
    }

    @Test
    void aRangeReadNamesItsLimitOnKeys() {
        assertProblem(
                api.request("GET", "/v1/kv/b@?values=true&prefix=c/&limit=1001"),
                400,
                "bad-request",
                "limit is '1001'",
                "1 to 1000");
    }

    @Test
    void aMapUpdateNamesEachLimitOfAMap() {
        assertProblem(add("f".repeat(256), "e"), 400, "bad-request", "field name", "1 to 255");
        assertProblem(add("f", "e".repeat(1_025)), 400, "bad-request", "element", "to 1024");

        api.store.nextWrite = new WriteOutcome.Rejected(new Change.TooManySiblings(70));
        assertProblem(add("f", "e"), 409, "too-many-siblings", "map", "more than 70 entries");
        api.store.nextWrite = new WriteOutcome.Rejected(new Change.SiblingsTooLarge(1_000));
        assertProblem(add("f", "e"), 409, "too-many-siblings", "map", "more than 1000 bytes");
    }

    private RawClient.Response add(String field, String element) {
        String update = "{\"add\":{\"%s\":[\"%s\"]}}".formatted(field, element);
        return api.send("POST", "/v1/kv/b/m", update, JSON);
    }
}
