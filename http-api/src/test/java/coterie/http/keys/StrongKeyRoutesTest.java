package coterie.http.keys;

import static coterie.http.BadInputTest.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.Failure.ReplicaReport;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.register.FencingToken;
import coterie.http.ApiServer;
import coterie.http.FakeStrongKeys;
import coterie.http.RawClient;
import coterie.ring.NodeId;
import coterie.ring.Target;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Reads, writes and listings of strong keys. */
class StrongKeyRoutesTest {

    private static final String KEY_PATH = "/v1/strong/b/k";

    private final FakeStrongKeys strong = new FakeStrongKeys();

    @AutoClose private final ApiServer api = new ApiServer(3, strong);

    private String readEntityTag(String target) {
        return api.request("GET", target).requiredHeader("ETag");
    }

    @Test
    void getReturnsWrittenValueAndItsVersion() {
        RawClient.Response put =
                api.put(KEY_PATH, "{\"a\": 1.10}", "Content-Type: application/json");
        assertThat(put.status()).isEqualTo(204);
        assertThat(put.header("ETag")).isEqualTo("\"c0ffee-1\"");

        RawClient.Response response = api.request("GET", KEY_PATH);
        assertThat(response.status()).isEqualTo(200);
        assertThat(response.text()).isEqualTo("{\"a\": 1.10}");
        assertThat(response.header("Content-Type")).isEqualTo("application/json");
        assertThat(response.header("ETag")).isEqualTo(put.header("ETag"));

        api.put(KEY_PATH, "x");
        assertThat(readEntityTag(KEY_PATH)).isEqualTo("\"c0ffee-2\"");
        assertThat(api.request("GET", KEY_PATH).header("Content-Type"))
                .isEqualTo("application/octet-stream");
    }

    @Test
    void responsesHaveExactlyTheExpectedHeaders() {
        assertThat(api.put(KEY_PATH, "x").headers().keySet())
                .containsExactly(
                        "cache-control", "coterie-cluster", "coterie-version", "date", "etag");
        RawClient.Response response = api.request("GET", KEY_PATH);
        assertThat(response.headers().keySet())
                .containsExactly(
                        "cache-control",
                        "content-length",
                        "content-type",
                        "coterie-cluster",
                        "coterie-version",
                        "cross-origin-resource-policy",
                        "date",
                        "etag",
                        "x-content-type-options");
        assertThat(response.header("Cache-Control")).isEqualTo("no-cache");
    }

    @Test
    void headIsGetWithoutTheBody() {
        api.put(KEY_PATH, "twelve bytes", "Content-Type: text/plain");
        RawClient.Response get = api.request("GET", KEY_PATH);
        RawClient.Response head = api.request("HEAD", KEY_PATH);
        assertThat(head.status()).isEqualTo(200);
        // The two responses may have different dates.
        head.headers().remove("date");
        get.headers().remove("date");
        assertThat(head.headers()).isEqualTo(get.headers()).containsEntry("content-length", "12");
        assertThat(api.request("HEAD", "/v1/strong/b/none").status()).isEqualTo(404);
    }

    @Test
    void deletedKeyReturns404AndItsOldVersionNoLongerMatches() {
        String written = api.put(KEY_PATH, "x").requiredHeader("ETag");
        RawClient.Response deleted = api.request("DELETE", KEY_PATH);
        assertThat(deleted.status()).isEqualTo(204);
        assertThat(deleted.requiredHeader("ETag")).isNotEqualTo(written);
        assertProblem(api.request("GET", KEY_PATH), 404, "not-found", "'b/k'");
        assertThat(api.request("GET", KEY_PATH).json().path("key").asString()).isEqualTo("k");
        RawClient.Response secondDelete = api.request("DELETE", KEY_PATH);
        assertThat(secondDelete.status()).isEqualTo(204);
        assertThat(secondDelete.header("ETag")).isNull();
        RawClient.Response stale = api.put(KEY_PATH, "y", "If-Match: " + written);
        assertProblem(stale, 412, "precondition-failed", written, "there is no value under 'b/k'");
        assertThat(stale.json().has("version")).isFalse();
    }

    @Test
    void ifMatchWriteRequiresCurrentVersion() {
        String first = api.put(KEY_PATH, "1").requiredHeader("ETag");
        assertThat(api.put(KEY_PATH, "2", "If-Match: " + first).status()).isEqualTo(204);
        RawClient.Response stale = api.put(KEY_PATH, "3", "If-Match: " + first);
        assertProblem(stale, 412, "precondition-failed", "If-Match is " + first, "c0ffee-2");
        assertThat(stale.json().get("version").asString()).isEqualTo("c0ffee-2");
        assertThat(api.request("DELETE", KEY_PATH, "If-Match: " + first).status()).isEqualTo(412);
        assertThat(api.request("GET", KEY_PATH).text()).isEqualTo("2");
        assertThat(api.request("DELETE", KEY_PATH, "If-Match: " + readEntityTag(KEY_PATH)).status())
                .isEqualTo(204);
    }

    @Test
    void ifNoneMatchWriteRequiresAbsentKey() {
        assertThat(api.put(KEY_PATH, "1", "If-None-Match: *").status()).isEqualTo(204);
        RawClient.Response second = api.put(KEY_PATH, "2", "If-None-Match: *");
        assertProblem(second, 412, "precondition-failed", "If-None-Match is *", "c0ffee-1");
        assertThat(second.json().get("version").asString()).isEqualTo("c0ffee-1");
        assertThat(api.request("DELETE", KEY_PATH, "If-None-Match: *").status()).isEqualTo(412);
        assertThat(api.request("DELETE", "/v1/strong/b/none", "If-None-Match: *").status())
                .isEqualTo(204);
        assertThat(api.request("GET", KEY_PATH).text()).isEqualTo("1");
    }

    @Test
    void conditionalReadsFollowHttpSemantics() {
        String tag = api.put(KEY_PATH, "x").requiredHeader("ETag");
        RawClient.Response notModified =
                api.request("GET", KEY_PATH, "If-None-Match: \"other\", W/" + tag);
        assertThat(notModified.status()).isEqualTo(304);
        assertThat(notModified.header("ETag")).isEqualTo(tag);
        assertThat(api.request("GET", KEY_PATH, "If-None-Match: \"other\"").status())
                .isEqualTo(200);
        assertThat(api.request("GET", KEY_PATH, "If-None-Match: *").status()).isEqualTo(304);
        assertThat(api.request("GET", KEY_PATH, "If-Match: \"other\", " + tag).status())
                .isEqualTo(200);
        assertThat(api.request("GET", KEY_PATH, "If-Match: *").status()).isEqualTo(200);
        assertThat(api.request("GET", KEY_PATH, "If-Match: W/" + tag).status()).isEqualTo(200);
        RawClient.Response mismatch = api.request("GET", KEY_PATH, "If-Match: \"other\"");
        assertProblem(mismatch, 412, "precondition-failed", "\"other\"", tag);
        assertThat(mismatch.json().get("version").asString()).isEqualTo("c0ffee-1");
        assertThat(api.request("GET", "/v1/strong/b/none", "If-Match: \"x\"").status())
                .isEqualTo(404);
    }

    @Test
    void exactlyOneConcurrentWriteWithSameConditionSucceeds() throws Exception {
        api.put("/v1/strong/b/count", "0");
        Callable<Void> incrementer =
                () -> {
                    for (int done = 0; done < 10; ) {
                        RawClient.Response current = api.request("GET", "/v1/strong/b/count");
                        String next = String.valueOf(Integer.parseInt(current.text()) + 1);
                        String condition = "If-Match: " + current.requiredHeader("ETag");
                        int status = api.put("/v1/strong/b/count", next, condition).status();
                        assertThat(status).isIn(204, 412);
                        done += status == 204 ? 1 : 0;
                    }
                    return null;
                };
        try (ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<Void> client :
                    clients.invokeAll(List.of(incrementer, incrementer, incrementer))) {
                client.get();
            }
            List<Callable<Integer>> creations =
                    IntStream.range(0, 8)
                            .<Callable<Integer>>mapToObj(i ->
                                    () -> api.put(KEY_PATH, "" + i, "If-None-Match: *").status())
                            .toList();
            assertThat(clients.invokeAll(creations).stream().map(Future::resultNow))
                    .containsOnlyOnce(204)
                    .containsOnly(204, 412);
        }
        assertThat(api.request("GET", "/v1/strong/b/count").text()).isEqualTo("30");
    }

    @Test
    void keyIsRestOfPathPercentDecodedOnce() {
        for (String key :
                new String[] {
                    "a//b", "../x", "a+b", "100%25", "%2541", "%FF%00", "gr%C3%BC%C3%9F"
                }) {
            assertThat(api.put("/v1/strong/keys/" + key, key).status()).as(key).isEqualTo(204);
            assertThat(api.request("GET", "/v1/strong/keys/" + key).text()).isEqualTo(key);
        }
        assertThat(api.request("GET", "/v1/strong/keys/a%2F%2fb").text()).isEqualTo("a//b");
        assertThat(api.request("GET", "/v1/strong/keys/A").status()).isEqualTo(404);
        assertThat(api.request("GET", "/v1/strong/keys").json().get("keys"))
                .extracting(node -> node.asString())
                .containsExactly("%2541", "../x", "100%25", "a+b", "a//b", "grüß", "%FF\u0000");
    }

    @Test
    void strongAndOrdinaryKeysAreIndependent() {
        api.put(KEY_PATH, "strong");
        assertThat(api.request("GET", "/v1/kv/b/k").status()).isEqualTo(404);
        api.put("/v1/kv/b/k", "ordinary");
        api.put("/v1/kv/b/other", "ordinary");
        assertThat(api.request("GET", KEY_PATH).text()).isEqualTo("strong");
        assertThat(api.request("GET", "/v1/strong/b").text()).isEqualTo("{\"keys\":[\"k\"]}");
    }

    @Test
    void listingIsPaginated() {
        for (String key : new String[] {"p1", "p2", "p3", "q1", "%FFa", "%FFb"}) {
            api.put("/v1/strong/pages/" + key, "x");
        }
        assertThat(api.request("GET", "/v1/strong/pages?limit=2&prefix=p").text())
                .isEqualTo("{\"keys\":[\"p1\",\"p2\"],\"next\":\"p2\"}");
        assertThat(api.request("GET", "/v1/strong/pages?limit=2&prefix=p&after=p2").text())
                .isEqualTo("{\"keys\":[\"p3\"]}");
        assertThat(api.request("GET", "/v1/strong/pages?prefix=%25FF&after=%25FFa").text())
                .isEqualTo("{\"keys\":[\"%FFb\"]}");
        assertThat(api.request("HEAD", "/v1/strong/pages").status()).isEqualTo(200);
        api.request("GET", "/v1/strong/pages", "Coterie-Timeout-Ms: 70");
        assertThat(strong.listRequests.getLast().timeoutNanos()).isEqualTo(70_000_000L);
        strong.nextList = Failure.Overloaded.OVERLOADED;
        assertProblem(api.request("GET", "/v1/strong/pages"), 429, "overloaded");
    }

    @Test
    void valueSizeLimitEqualsThatOfOrdinaryKeys() {
        String largest = "x".repeat(ApiServer.MAX_VALUE_BYTES);
        for (int i = 0; i < 20; i++) {
            assertThat(api.put(KEY_PATH, largest).status()).isEqualTo(204);
        }
        assertThat(api.request("GET", KEY_PATH).text()).isEqualTo(largest);
        RawClient.Response larger = api.put(KEY_PATH, largest + "x");
        assertProblem(larger, 413, "value-too-large", "1001", "1000");
        assertThat(larger.json().get("limit").asInt()).isEqualTo(ApiServer.MAX_VALUE_BYTES);
        assertThat(readEntityTag(KEY_PATH)).isEqualTo("\"c0ffee-14\"");
    }

    @Test
    void timeoutReachesTheStoreAndLinearizableIsAccepted() {
        api.request(
                "GET", KEY_PATH, "Coterie-Timeout-Ms: 60000", "Coterie-Consistency: linearizable");
        assertThat(strong.requests.getLast().timeoutNanos()).isEqualTo(60_000_000_000L);
        api.put(KEY_PATH, "x");
        assertThat(strong.requests.getLast().timeoutNanos()).isEqualTo(5_000_000_000L);
    }

    /**
     * Makes the lock issue this many fencing tokens, and uses the last one so that the node knows
     * it.
     */
    private void issueTokens(String lock, int tokens) {
        for (int token = 1; token <= tokens; token++) {
            api.send("POST", "/v1/locks/" + lock, "{\"owner\":\"o\"}");
            api.request("DELETE", "/v1/locks/" + lock + "?token=" + token);
        }
        api.request("GET", KEY_PATH, "Coterie-Fence: " + lock + "=" + tokens);
    }

    @Test
    void fencingTokenThatWasNeverIssuedIsRejected() {
        issueTokens("orders", 2);

        assertProblem(
                api.put(KEY_PATH, "x", "Coterie-Fence: orders=3"),
                400,
                "bad-request",
                "token is 3",
                "'orders' is 2");
        assertProblem(
                api.put(KEY_PATH, "x", "Coterie-Fence: other=0"),
                400,
                "bad-request",
                "has never been acquired");
        assertThat(api.request("GET", KEY_PATH).status()).isEqualTo(404);
    }

    @Test
    void aRequestIdReachesTheStore() {
        for (String method : List.of("PUT", "DELETE")) {
            strong.nextOutcome = StrongOutcome.IdInUse.ID_IN_USE;
            assertProblem(
                    api.request(method, KEY_PATH, "Coterie-Request-Id: r1"),
                    409,
                    "id-in-use",
                    "'r1'",
                    "'b/k'");
            assertThat((StrongRequest.Change) strong.requests.getLast().action())
                    .extracting(StrongRequest.Change::requestId)
                    .isEqualTo("r1");
        }
    }

    @Test
    void attemptsOfOneWriteShareARequestId() {
        for (String method : List.of("PUT", "DELETE")) {
            strong.nextOutcome = StrongOutcome.IdInUse.ID_IN_USE;
            api.request(method, KEY_PATH, "Coterie-Attempt: 9f3c61d2a07b5e48.2;age=40");

            assertThat(((StrongRequest.Change) strong.requests.getLast().action()).requestId())
                    .isEqualTo("9f3c61d2a07b5e48");
        }
    }

    @Test
    void fencingTokenReachesTheStore() {
        issueTokens("a.B_c-1", 17);
        issueTokens("orders", 2);
        assertThat(strong.requests.getLast().fencingToken())
                .isEqualTo(new FencingToken("orders", 2));
        api.put(KEY_PATH, "x", "Coterie-Fence: orders=0");
        assertThat(strong.requests.getLast().fencingToken())
                .isEqualTo(new FencingToken("orders", 0));
        api.request("DELETE", KEY_PATH, "Coterie-Fence: a.B_c-1=17");
        assertThat(strong.requests.getLast().fencingToken())
                .isEqualTo(new FencingToken("a.B_c-1", 17));
        api.put(KEY_PATH, "x");
        assertThat(strong.requests.getLast().fencingToken()).isNull();
    }

    @Test
    void outdatedFencingTokenIsRejectedWithHighestToken() {
        issueTokens("orders", 18);
        for (String method : new String[] {"GET", "PUT", "DELETE"}) {
            strong.nextOutcome = new StrongOutcome.Fenced(new FencingToken("orders", 18));
            RawClient.Response stale = api.request(method, KEY_PATH, "Coterie-Fence: orders=17");
            assertProblem(stale, 412, "fenced", "Coterie-Fence is orders=17", "'b/k'", "18");
            assertThat(stale.json().get("token").asLong()).isEqualTo(18);
        }
    }

    @Test
    void fencingTokenOfAnotherLockIsRejected() {
        issueTokens("carts", 19);
        strong.nextOutcome = new StrongOutcome.Fenced(new FencingToken("orders", 18));
        RawClient.Response otherLock = api.put(KEY_PATH, "x", "Coterie-Fence: carts=19");
        assertProblem(otherLock, 409, "conflict", "Coterie-Fence is carts=19", "'orders'");
        assertThat(otherLock.json().has("token")).isFalse();
    }

    @Test
    void quorumFailureReportsWhetherWriteMayHaveApplied() {
        List<ReplicaReport> reports =
                List.of(
                        new ReplicaReport(Target.primary(new NodeId("n1")), ReplicaState.OK),
                        new ReplicaReport(Target.primary(new NodeId("n2")), ReplicaState.TIMEOUT));
        strong.nextOutcome = new Failure.QuorumNotMet(2, 1, reports, Failure.Outcome.UNKNOWN);
        RawClient.Response write = api.put(KEY_PATH, "x");
        assertProblem(
                write,
                503,
                "quorum-not-met",
                "2 replicas must respond",
                "n2 timed out",
                "may still take effect");
        assertThat(write.json().get("outcome").asString()).isEqualTo("unknown");
        strong.nextOutcome = new Failure.QuorumNotMet(2, 1, reports, Failure.Outcome.NOTHING_DONE);
        assertThat(api.request("DELETE", KEY_PATH).json().get("outcome").asString())
                .isEqualTo("not-applied");
        strong.nextOutcome = new Failure.QuorumNotMet(2, 1, reports, Failure.Outcome.NOTHING_DONE);
        RawClient.Response read = api.request("GET", KEY_PATH);
        assertProblem(read, 503, "quorum-not-met", "2 replicas must respond");
        assertThat(read.json().has("outcome")).isFalse();
        assertThat(api.request("GET", "/metrics").text())
                .containsPattern("unknown\\S* 1(\\.0)?\\n");
    }

    @Test
    void requestsAreRejectedWhenDiskIsFullOrNodeIsStartingOrDraining() {
        strong.nextOutcome = Failure.StorageFull.FULL;
        assertProblem(api.put(KEY_PATH, "x"), 507, "insufficient-storage");
        strong.nextOutcome = new Failure.NotReady("the shard is starting");
        assertProblem(api.request("GET", KEY_PATH), 503, "not-ready", "the shard is starting");
        api.gate.drain();
        for (String method : new String[] {"GET", "PUT", "DELETE"}) {
            assertProblem(api.request(method, KEY_PATH), 503, "not-ready", "draining");
        }
        assertProblem(api.request("GET", "/v1/strong/b"), 503, "not-ready", "draining");
    }
}
