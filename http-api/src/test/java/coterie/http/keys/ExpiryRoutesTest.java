package coterie.http.keys;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.register.Version;
import coterie.http.ApiServer;
import coterie.http.FakeStrongKeys;
import coterie.http.RawClient;
import coterie.storage.version.Content;
import coterie.storage.version.Value;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests the expiry headers, touches (PATCH requests that change only the expiry) and a bucket's
 * default TTL, over a fake store.
 */
class ExpiryRoutesTest {
    private static final long NOW = Instant.parse("2040-01-01T00:00:00Z").toEpochMilli();
    private static final String IN_A_MINUTE = "2040-01-01T00:01:00.000Z";
    private static final String TTL = "Coterie-TTL: 1m";
    private static final String EXPIRES = "Coterie-Expires";

    private final FakeStrongKeys strong = new FakeStrongKeys();
    private final ApiServer api = new ApiServer(3, strong);

    @AfterEach
    void stop() {
        api.close();
    }

    ExpiryRoutesTest() {
        api.store.clusterMillis = NOW;
    }

    private static void assertProblem(
            RawClient.Response response, int status, String... expectedText) {
        assertThat(response.status()).as(response.text()).isEqualTo(status);
        assertThat(response.text()).contains(expectedText);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/v1/kv/b/k", "/v1/strong/b/k"})
    void expiryCountsFromClusterTimeAndATouchChangesIt(String key) {
        api.store.clusterMillis = Value.NO_TIME;
        assertProblem(api.put(key, "v", TTL), 503, "cluster time");
        api.store.clusterMillis = NOW;
        assertThat(api.request("PATCH", key, TTL).status()).isEqualTo(404);

        assertThat(api.put(key, "v", TTL).requiredHeader(EXPIRES)).isEqualTo(IN_A_MINUTE);
        assertThat(api.request("GET", key).requiredHeader(EXPIRES)).isEqualTo(IN_A_MINUTE);
        assertThat(api.request("PATCH", key, EXPIRES + ": 2050-01-01T01:00:00+01:00").status())
                .isEqualTo(204);
        assertThat(api.request("GET", key).requiredHeader(EXPIRES))
                .isEqualTo("2050-01-01T00:00:00.000Z");

        assertThat(api.put("/v1/buckets/b", "{\"ttl\":\"60s\"}").json().path("ttl").asString())
                .isEqualTo("1m");
        assertThat(api.request("PATCH", key, "Coterie-TTL: none").status()).isEqualTo(204);
        RawClient.Response read = api.request("GET", key);
        assertThat(read.text()).isEqualTo("v");
        assertThat(read.headers()).doesNotContainKey("coterie-expires");
        assertThat(api.put(key + "2", "v").requiredHeader(EXPIRES)).isEqualTo(IN_A_MINUTE);
    }

    @Test
    void badInputIsRejectedAndNothingIsWritten() {
        for (String key : List.of("/v1/kv/b/k", "/v1/strong/b/k")) {
            for (String ttl : List.of("0s", "999ms", "36501d", "-1s", "60", "1y")) {
                assertProblem(api.put(key, "v", "Coterie-TTL: " + ttl), 400, ttl, "1s to 36500d");
            }
            for (String time :
                    List.of(
                            "1969-12-31T23:59:59Z",
                            "9999-12-31T23:59:59-01:00",
                            "2040-02-30T00:00:00Z",
                            "2040-01-01T00:00Z",
                            "2040-01-01T00:00:00")) {
                assertProblem(api.put(key, "v", EXPIRES + ": " + time), 400, time, "1970 to 9999");
            }
            assertProblem(api.put(key, "v", TTL, EXPIRES + ": " + IN_A_MINUTE), 400, "both");
            assertProblem(api.request("GET", key, TTL), 400, "only to PUT, POST and PATCH");
            assertProblem(api.request("DELETE", key, TTL), 400, "only to PUT, POST and PATCH");
            assertProblem(api.request("PATCH", key), 400, "Coterie-TTL");
            assertProblem(api.send("PATCH", key, "v", TTL), 400, "a body of 1 bytes");
            assertProblem(api.request("PATCH", key, TTL, "If-None-Match: *"), 400, "If-None-Match");
        }
        assertProblem(api.put("/v1/buckets/b", "{\"ttl\":60}"), 400, "60", "1s to 36500d");
        assertThat(api.store.puts).isEmpty();
        assertThat(strong.requests).isEmpty();
    }

    @Test
    void aTouchMergesEqualSiblingsAndRejectsDifferentOnes() {
        api.put("/v1/kv/b/k", "v");
        api.put("/v1/kv/b/k", "v", TTL);
        assertThat(api.request("GET", "/v1/kv/b/k").json().findValuesAsString("expiresAt"))
                .containsExactly(IN_A_MINUTE);
        assertThat(api.request("PATCH", "/v1/kv/b/k", TTL).requiredHeader(EXPIRES))
                .isEqualTo(IN_A_MINUTE);
        assertThat(api.request("GET", "/v1/kv/b/k").text()).isEqualTo("v");
        api.put("/v1/kv/b/k", "other");
        assertProblem(api.request("PATCH", "/v1/kv/b/k", TTL), 409, "siblings");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/v1/kv/b/k", "/v1/strong/b/k"})
    void keepIsRejectedBeforeTheUpgradeAndInATouch(String key) {
        assertProblem(api.request("PATCH", key, "Coterie-TTL: keep"), 400, "changes nothing");
        api.store.startAt(ClusterVersion.PREVIOUS);
        assertProblem(api.put(key, "v", "Coterie-TTL: keep"), 400, "finalize the upgrade");
    }

    @Test
    void aStrongTouchBeforeTheUpgradeRetriesAfterAConcurrentWriteUnlessItHasACondition() {
        api.store.startAt(ClusterVersion.PREVIOUS);
        String key = "/v1/strong/b/k";
        String first = api.put(key, "v").requiredHeader("ETag");
        strong.nextOutcome =
                new StrongOutcome.Found(
                        new Version(1, 1), new Content("text/plain", new byte[] {'x'}));
        assertThat(api.request("PATCH", key, TTL).requiredHeader("ETag")).isNotEqualTo(first);
        assertThat(api.request("GET", key).text()).isEqualTo("v");
        assertProblem(api.request("PATCH", key, TTL, "If-Match: " + first), 412, "If-Match");
    }

    @Test
    void entriesOfTransactionsAndSnapshotsHaveExpiries() {
        String body = "{\"keys\":[{\"bucket\":\"b\",\"key\":\"k\"%s}]}";
        assertThat(
                        api.put(
                                        "/v1/transactions/t",
                                        body.formatted(",\"text\":\"v\",\"ttl\":\"1m\""))
                                .status())
                .isEqualTo(200);
        TransactionRequest.Part part = strong.transactions().getFirst().parts().getFirst();
        assertThat(Objects.requireNonNull(part.newValue()).expiresAtMillis())
                .isEqualTo(NOW + 60_000);
        assertThat(part.expiryAsSent()).isEqualTo("1m");
        assertProblem(
                api.put("/v1/transactions/t", body.formatted(",\"delete\":true,\"ttl\":\"1m\"")),
                400,
                "keys[0] has an expiry");
        api.put("/v1/strong/b/k", "v", TTL);
        assertThat(
                        api.send("POST", "/v1/snapshot", body.formatted(""))
                                .json()
                                .findValuesAsString("expiresAt"))
                .containsExactly(IN_A_MINUTE);
    }

    @Test
    void entriesAndResultsOfBatchesHaveExpiries() {
        String line = "{\"op\":\"%s\",\"bucket\":\"b\",\"key\":\"k\"%s}";
        String body =
                String.join(
                        ",",
                        line.formatted("put", ",\"text\":\"v\",\"ttl\":\"1m\""),
                        line.formatted("put", ",\"text\":\"v\",\"ttl\":\"0s\""),
                        line.formatted("delete", ",\"ttl\":\"1m\""),
                        line.formatted("get", ""));
        JsonNode results =
                api.send(
                                "POST",
                                "/v1/batch",
                                "{\"requests\":[" + body + "]}",
                                "Content-Type: application/json")
                        .json()
                        .path("results");
        assertThat(results)
                .extracting(result -> result.path("status").intValue())
                .containsExactly(204, 400, 400, 200);
        assertThat(results.findValuesAsString("expiresAt"))
                .containsExactly(IN_A_MINUTE, IN_A_MINUTE);
    }
}
