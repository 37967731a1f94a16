package coterie.http.keys;

import static coterie.http.BadInputTest.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.http.ApiServer;
import coterie.http.FakeStrongKeys;
import coterie.http.RawClient;
import coterie.replication.api.Failure;
import coterie.replication.api.Failure.ReplicaReport;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.strong.register.FencingToken;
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
class StrongRoutesTest {

    private static final String K = "/v1/strong/b/k";

    private final FakeStrongKeys strong = new FakeStrongKeys();

    @AutoClose private final ApiServer api = new ApiServer(3, strong);

    private String tag(String target) {
        return api.request("GET", target).given("ETag");
    }

    @Test
    void aValueComesBackAsItWasWrittenWithItsVersion() {
        RawClient.Response put = api.put(K, "{\"a\": 1.10}", "Content-Type: application/json");
        assertThat(put.status()).isEqualTo(204);
        assertThat(put.header("ETag")).isEqualTo("\"c0ffee-1\"");

        RawClient.Response got = api.request("GET", K);
        assertThat(got.status()).isEqualTo(200);
        assertThat(got.text()).isEqualTo("{\"a\": 1.10}");
        assertThat(got.header("Content-Type")).isEqualTo("application/json");
        assertThat(got.header("ETag")).isEqualTo(put.header("ETag"));

        api.put(K, "x");
        assertThat(tag(K)).isEqualTo("\"c0ffee-2\"");
        assertThat(api.request("GET", K).header("Content-Type"))
                .isEqualTo("application/octet-stream");
    }

    @Test
    void answersHaveTheseHeadersAndNoOthers() {
        assertThat(api.put(K, "x").headers().keySet())
                .containsExactly("cache-control", "coterie-version", "date", "etag");
        RawClient.Response got = api.request("GET", K);
        assertThat(got.headers().keySet())
                .containsExactly(
                        "cache-control",
                        "content-length",
                        "content-type",
                        "coterie-version",
                        "cross-origin-resource-policy",
                        "date",
                        "etag",
                        "x-content-type-options");
        assertThat(got.header("Cache-Control")).isEqualTo("no-cache");
    }

    @Test
    void headIsGetWithoutTheBody() {
        api.put(K, "twelve bytes", "Content-Type: text/plain");
        RawClient.Response get = api.request("GET", K);
        RawClient.Response head = api.request("HEAD", K);
        assertThat(head.status()).isEqualTo(200);
        // Each says when it was given, which may be in two seconds.
        head.headers().remove("date");
        get.headers().remove("date");
        assertThat(head.headers()).isEqualTo(get.headers()).containsEntry("content-length", "12");
        assertThat(api.request("HEAD", "/v1/strong/b/none").status()).isEqualTo(404);
    }

    @Test
    void aDeletedKeyIsNotFoundAndItsVersionNeverComesBack() {
        String written = api.put(K, "x").given("ETag");
        RawClient.Response deleted = api.request("DELETE", K);
        assertThat(deleted.status()).isEqualTo(204);
        assertThat(deleted.given("ETag")).isNotEqualTo(written);
        assertProblem(api.request("GET", K), 404, "not-found", "'b/k'");
        assertThat(api.request("GET", K).json().path("key").asText()).isEqualTo("k");
        RawClient.Response again = api.request("DELETE", K);
        assertThat(again.status()).isEqualTo(204);
        assertThat(again.header("ETag")).isNull();
        RawClient.Response late = api.put(K, "y", "If-Match: " + written);
        assertProblem(late, 412, "precondition-failed", written, "there is no value under 'b/k'");
        assertThat(late.json().has("version")).isFalse();
    }

    @Test
    void aWriteMayDependOnTheVersion() {
        String first = api.put(K, "1").given("ETag");
        assertThat(api.put(K, "2", "If-Match: " + first).status()).isEqualTo(204);
        RawClient.Response late = api.put(K, "3", "If-Match: " + first);
        assertProblem(late, 412, "precondition-failed", "If-Match is " + first, "c0ffee-2");
        assertThat(late.json().get("version").asText()).isEqualTo("c0ffee-2");
        assertThat(api.request("DELETE", K, "If-Match: " + first).status()).isEqualTo(412);
        assertThat(api.request("GET", K).text()).isEqualTo("2");
        assertThat(api.request("DELETE", K, "If-Match: " + tag(K)).status()).isEqualTo(204);
    }

    @Test
    void aWriteMayDependOnThereBeingNothing() {
        assertThat(api.put(K, "1", "If-None-Match: *").status()).isEqualTo(204);
        RawClient.Response second = api.put(K, "2", "If-None-Match: *");
        assertProblem(second, 412, "precondition-failed", "If-None-Match is *", "c0ffee-1");
        assertThat(second.json().get("version").asText()).isEqualTo("c0ffee-1");
        assertThat(api.request("DELETE", K, "If-None-Match: *").status()).isEqualTo(412);
        assertThat(api.request("DELETE", "/v1/strong/b/none", "If-None-Match: *").status())
                .isEqualTo(204);
        assertThat(api.request("GET", K).text()).isEqualTo("1");
    }

    @Test
    void conditionsOnReadsWorkAsHttpSays() {
        String tag = api.put(K, "x").given("ETag");
        RawClient.Response same = api.request("GET", K, "If-None-Match: \"other\", W/" + tag);
        assertThat(same.status()).isEqualTo(304);
        assertThat(same.header("ETag")).isEqualTo(tag);
        assertThat(api.request("GET", K, "If-None-Match: \"other\"").status()).isEqualTo(200);
        assertThat(api.request("GET", K, "If-None-Match: *").status()).isEqualTo(304);
        assertThat(api.request("GET", K, "If-Match: \"other\", " + tag).status()).isEqualTo(200);
        assertThat(api.request("GET", K, "If-Match: *").status()).isEqualTo(200);
        assertThat(api.request("GET", K, "If-Match: W/" + tag).status()).isEqualTo(200);
        RawClient.Response differs = api.request("GET", K, "If-Match: \"other\"");
        assertProblem(differs, 412, "precondition-failed", "\"other\"", tag);
        assertThat(differs.json().get("version").asText()).isEqualTo("c0ffee-1");
        assertThat(api.request("GET", "/v1/strong/b/none", "If-Match: \"x\"").status())
                .isEqualTo(404);
    }

    @Test
    void ofConcurrentWritesWithOneConditionOneTakesEffect() throws Exception {
        api.put("/v1/strong/b/count", "0");
        Callable<Void> counting =
                () -> {
                    for (int done = 0; done < 10; ) {
                        RawClient.Response seen = api.request("GET", "/v1/strong/b/count");
                        String next = String.valueOf(Integer.parseInt(seen.text()) + 1);
                        String condition = "If-Match: " + seen.given("ETag");
                        int status = api.put("/v1/strong/b/count", next, condition).status();
                        assertThat(status).isIn(204, 412);
                        done += status == 204 ? 1 : 0;
                    }
                    return null;
                };
        try (ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<Void> client : clients.invokeAll(List.of(counting, counting, counting))) {
                client.get();
            }
            List<Callable<Integer>> creations =
                    IntStream.range(0, 8)
                            .<Callable<Integer>>mapToObj(
                                    i -> () -> api.put(K, "" + i, "If-None-Match: *").status())
                            .toList();
            assertThat(clients.invokeAll(creations).stream().map(Future::resultNow))
                    .containsOnlyOnce(204)
                    .containsOnly(204, 412);
        }
        assertThat(api.request("GET", "/v1/strong/b/count").text()).isEqualTo("30");
    }

    @Test
    void theKeyIsAllThatFollowsTheBucketDecodedOnce() {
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
                .extracting(node -> node.asText())
                .containsExactly("%2541", "../x", "100%25", "a+b", "a//b", "grüß", "%FF\u0000");
    }

    @Test
    void theKeySpacesShareNothing() {
        api.put(K, "strong");
        assertThat(api.request("GET", "/v1/kv/b/k").status()).isEqualTo(404);
        api.put("/v1/kv/b/k", "ordinary");
        api.put("/v1/kv/b/other", "ordinary");
        assertThat(api.request("GET", K).text()).isEqualTo("strong");
        assertThat(api.request("GET", "/v1/strong/b").text()).isEqualTo("{\"keys\":[\"k\"]}");
    }

    @Test
    void listingGoesPageByPage() {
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
        assertThat(strong.lists.getLast().timeoutNanos()).isEqualTo(70_000_000L);
        strong.nextList = Failure.Overloaded.OVERLOADED;
        assertProblem(api.request("GET", "/v1/strong/pages"), 429, "overloaded");
    }

    @Test
    void aValueMayHaveAsManyBytesAsAnOrdinaryOne() {
        String largest = "x".repeat(ApiServer.MAX_VALUE_BYTES);
        for (int i = 0; i < 20; i++) {
            assertThat(api.put(K, largest).status()).isEqualTo(204);
        }
        assertThat(api.request("GET", K).text()).isEqualTo(largest);
        RawClient.Response larger = api.put(K, largest + "x");
        assertProblem(larger, 413, "value-too-large", "1001", "1000");
        assertThat(larger.json().get("limit").asInt()).isEqualTo(ApiServer.MAX_VALUE_BYTES);
        assertThat(tag(K)).isEqualTo("\"c0ffee-14\"");
    }

    @Test
    void timeAndGuaranteeReachTheStore() {
        api.request("GET", K, "Coterie-Timeout-Ms: 60000", "Coterie-Consistency: linearizable");
        assertThat(strong.requests.getLast().timeoutNanos()).isEqualTo(60_000_000_000L);
        api.put(K, "x");
        assertThat(strong.requests.getLast().timeoutNanos()).isEqualTo(5_000_000_000L);
    }

    /** Has the lock give so many tokens, and the node see the last one. */
    private void give(String lock, int tokens) {
        for (int token = 1; token <= tokens; token++) {
            api.send("POST", "/v1/locks/" + lock, "{\"owner\":\"o\"}");
            api.request("DELETE", "/v1/locks/" + lock + "?token=" + token);
        }
        api.request("GET", K, "Coterie-Fence: " + lock + "=" + tokens);
    }

    @Test
    void aTokenThatWasNeverGivenTouchesNoKey() {
        give("orders", 2);

        assertProblem(
                api.put(K, "x", "Coterie-Fence: orders=3"),
                400,
                "bad-request",
                "token is 3",
                "'orders' is 2");
        assertProblem(
                api.put(K, "x", "Coterie-Fence: other=0"),
                400,
                "bad-request",
                "has never been acquired");
        assertThat(api.request("GET", K).status()).isEqualTo(404);
    }

    @Test
    void aRequestIdReachesTheStore() {
        for (String method : List.of("PUT", "DELETE")) {
            strong.next = StrongOutcome.IdInUse.ID_IN_USE;
            assertProblem(
                    api.request(method, K, "Coterie-Request-Id: r1"),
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
    void aFenceReachesTheStore() {
        give("a.B_c-1", 17);
        give("orders", 2);
        assertThat(strong.requests.getLast().fence()).isEqualTo(new FencingToken("orders", 2));
        api.put(K, "x", "Coterie-Fence: orders=0");
        assertThat(strong.requests.getLast().fence()).isEqualTo(new FencingToken("orders", 0));
        api.request("DELETE", K, "Coterie-Fence: a.B_c-1=17");
        assertThat(strong.requests.getLast().fence()).isEqualTo(new FencingToken("a.B_c-1", 17));
        api.put(K, "x");
        assertThat(strong.requests.getLast().fence()).isNull();
    }

    @Test
    void whoComesWithALowerTokenIsToldTheHighest() {
        give("orders", 18);
        for (String method : new String[] {"GET", "PUT", "DELETE"}) {
            strong.next = new StrongOutcome.Fenced(new FencingToken("orders", 18));
            RawClient.Response late = api.request(method, K, "Coterie-Fence: orders=17");
            assertProblem(late, 412, "fenced", "Coterie-Fence is orders=17", "'b/k'", "18");
            assertThat(late.json().get("token").asLong()).isEqualTo(18);
        }
    }

    @Test
    void oneLockGuardsAKey() {
        give("carts", 19);
        strong.next = new StrongOutcome.Fenced(new FencingToken("orders", 18));
        RawClient.Response other = api.put(K, "x", "Coterie-Fence: carts=19");
        assertProblem(other, 409, "conflict", "Coterie-Fence is carts=19", "'orders'");
        assertThat(other.json().has("token")).isFalse();
    }

    @Test
    void aMissedMajoritySaysWhetherTheWriteMayHaveTakenEffect() {
        List<ReplicaReport> reports =
                List.of(
                        new ReplicaReport(Target.primary(new NodeId("n1")), ReplicaState.OK),
                        new ReplicaReport(Target.primary(new NodeId("n2")), ReplicaState.TIMEOUT));
        strong.next = new Failure.QuorumNotMet(2, 1, reports, Failure.Outcome.UNKNOWN);
        RawClient.Response write = api.put(K, "x");
        assertProblem(
                write,
                503,
                "quorum-not-met",
                "2 replicas must respond",
                "n2 timed out",
                "may still take effect");
        assertThat(write.json().get("outcome").asText()).isEqualTo("unknown");
        strong.next = new Failure.QuorumNotMet(2, 1, reports, Failure.Outcome.NOTHING_DONE);
        assertThat(api.request("DELETE", K).json().get("outcome").asText())
                .isEqualTo("not-applied");
        strong.next = new Failure.QuorumNotMet(2, 1, reports, Failure.Outcome.NOTHING_DONE);
        RawClient.Response read = api.request("GET", K);
        assertProblem(read, 503, "quorum-not-met", "2 replicas must respond");
        assertThat(read.json().has("outcome")).isFalse();
        assertThat(api.request("GET", "/metrics").text())
                .containsPattern("unknown\\S* 1(\\.0)?\\n");
    }

    @Test
    void aNodeThatDoesNotServeSaysSo() {
        strong.next = Failure.StorageFull.FULL;
        assertProblem(api.put(K, "x"), 507, "insufficient-storage");
        strong.next = new Failure.NotReady("the shard starts");
        assertProblem(api.request("GET", K), 503, "not-ready", "the shard starts");
        api.gate.drain();
        for (String method : new String[] {"GET", "PUT", "DELETE"}) {
            assertProblem(api.request(method, K), 503, "not-ready", "draining");
        }
        assertProblem(api.request("GET", "/v1/strong/b"), 503, "not-ready", "draining");
    }
}
