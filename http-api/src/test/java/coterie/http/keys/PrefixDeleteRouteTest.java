package coterie.http.keys;

import static coterie.http.BadInputTest.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.Command;
import coterie.http.ApiServer;
import coterie.http.FakeStrongKeys;
import coterie.http.RawClient;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PrefixDeleteRouteTest {

    @AutoClose private final ApiServer api = new ApiServer(3);

    private void store(String path, String... keys) {
        for (String key : keys) {
            assertThat(api.put(path + "/" + key, "v").status()).isEqualTo(204);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"/v1/kv/b", "/v1/strong/b"})
    void deletesOnlyKeysWithPrefixPageByPage(String path) {
        store(path, "a", "t1", "t2", "t3", "u");

        assertThat(api.request("DELETE", path + "?prefix=t&limit=2").text())
                .isEqualTo("{\"deleted\":2,\"next\":\"t2\"}");
        assertThat(api.request("DELETE", path + "?prefix=t&after=t2").text())
                .isEqualTo("{\"deleted\":1}");
        assertThat(api.request("GET", path).text()).isEqualTo("{\"keys\":[\"a\",\"u\"]}");
        assertThat(api.request("DELETE", path + "?all=true").text()).isEqualTo("{\"deleted\":2}");
        assertThat(api.request("DELETE", path + "?all=true").text()).isEqualTo("{\"deleted\":0}");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/v1/kv/b", "/v1/strong/b"})
    void deletingAllKeysRequiresAllParameter(String path) {
        store(path, "a");

        for (String query : List.of("", "?prefix=", "?all=false", "?after=0")) {
            assertProblem(api.request("DELETE", path + query), 400, "bad-request", "all=true");
        }
        assertProblem(
                api.request("DELETE", path + "?all=yes"), 400, "bad-request", "true or false");
        assertProblem(
                api.request("DELETE", path + "?all=true&prefx=z"), 400, "bad-request", "prefx");
        assertProblem(
                api.request("DELETE", path + "?all=true", "If-Match: *"),
                400,
                "bad-request",
                "If-Match");
        assertThat(api.request("GET", path + "/a").status()).isEqualTo(200);
    }

    @Test
    void aWriteBetweenTheReadAndTheDeleteSurvives() throws InterruptedException {
        store("/v1/kv/b", "k");
        api.store.holdsResponses = true;
        CompletableFuture<RawClient.Response> deleted =
                CompletableFuture.supplyAsync(() -> api.request("DELETE", "/v1/kv/b?all=true"));
        Runnable read = api.store.heldResponses.take();
        api.store.holdsResponses = false;

        api.put("/v1/kv/b/k", "concurrent", "Content-Type: text/plain");
        read.run();

        assertThat(deleted.join().status()).isEqualTo(200);
        assertThat(api.request("GET", "/v1/kv/b/k").json().findValuesAsString("text"))
                .containsExactly("concurrent");
    }

    @Test
    void aStrongWriteBetweenTheReadAndTheDeleteSurvives() {
        FakeStrongKeys strong = new FakeStrongKeys();
        try (ApiServer node = new ApiServer(3, strong)) {
            node.put("/v1/strong/b/k", "old");
            strong.beforeNextResponse = () -> node.put("/v1/strong/b/k", "concurrent");

            assertThat(node.request("DELETE", "/v1/strong/b?all=true").text())
                    .isEqualTo("{\"deleted\":0}");
            assertThat(node.request("GET", "/v1/strong/b/k").text()).isEqualTo("concurrent");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void pageIsPartialIfTooFewPrimariesCanBeRead(boolean isPrimaryLost)
            throws InterruptedException {
        store("/v1/kv/b", "k");
        ReadOutcome partial =
                new ReadOutcome.Read(
                        api.store.siblings(api.store.puts.getLast().key()),
                        api.store.receipt(2),
                        null,
                        new Failure.QuorumNotMet(
                                2,
                                1,
                                List.of(
                                        new Failure.ReplicaReport(
                                                api.store.receipt(2).replicas().get(1),
                                                Failure.ReplicaState.UNREACHABLE)),
                                Failure.Outcome.NOTHING_DONE),
                        false);
        api.store.nextRead = partial;
        api.store.holdsResponses = true;
        CompletableFuture<RawClient.Response> deleted =
                CompletableFuture.supplyAsync(() -> api.request("DELETE", "/v1/kv/b?all=true"));
        Runnable firstRead = api.store.heldResponses.take();
        api.store.holdsResponses = false;
        api.store.nextRead = isPrimaryLost ? partial : null;

        firstRead.run();

        assertThat(deleted.join().json().has("partial")).isEqualTo(isPrimaryLost);
        assertThat(deleted.join().text()).contains("\"deleted\":1", "[\"n2\"]");
    }

    @Test
    void failedPageReportsDeletedCountAndCanBeRetried() {
        store("/v1/kv/b", "a", "b", "c");
        api.store.nextWrite = Failure.Overloaded.OVERLOADED;

        RawClient.Response failed = api.request("DELETE", "/v1/kv/b?all=true");

        assertProblem(failed, 429, "overloaded", "repeat the request");
        assertThat(failed.json().get("deleted").intValue()).isEqualTo(2);
        assertThat(api.request("DELETE", "/v1/kv/b?all=true").text()).isEqualTo("{\"deleted\":1}");
    }

    @Test
    void slowPageEndsEarlyAndReturnsContinuationKey() {
        for (int i = 100; i < 200; i++) {
            store("/v1/kv/b", "k" + i);
        }
        api.store.writeDelayNanos = 2_000_000;

        RawClient.Response page =
                api.request("DELETE", "/v1/kv/b?all=true", "Coterie-Timeout-Ms: 2");

        int deleted = page.json().get("deleted").intValue();
        assertThat(deleted).isBetween(1, 99);
        assertThat(page.json().get("next").asString()).isEqualTo("k" + (99 + deleted));
    }

    @Test
    void deletingPropertiesKeepsPreviousReplicaCountsUnlessExplicitlyCleared() {
        api.store.commit(new Command.SetStrongCopies(3));
        api.put("/v1/buckets/plain", "{\"w\":\"all\"}");
        api.put("/v1/buckets/wide", "{\"n\":2}");

        assertThat(api.request("DELETE", "/v1/buckets/plain").status()).isEqualTo(204);
        assertThat(api.request("DELETE", "/v1/buckets/wide").status()).isEqualTo(204);

        assertThat(api.store.metadata().buckets()).containsOnlyKeys("wide");
        assertThat(api.request("GET", "/v1/buckets/wide").requiredHeader("Coterie-Earlier-N"))
                .isEqualTo("2");
        api.request("DELETE", "/v1/buckets/wide?forget=earlier-n");
        assertThat(api.store.metadata().buckets()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"{}", "{\"r\":1}", "{\"r\":1,\"w\":3}"})
    void listingOverlapsWritesAndReadsTryAllPrimaries(String properties) {
        api.put("/v1/buckets/b", properties);
        store("/v1/kv/b", "k");

        api.request("DELETE", "/v1/kv/b?all=true");

        assertThat(api.store.listRequests.getLast().needsOverlap()).isTrue();
        assertThat(api.store.listRequests.getLast().r()).isNull();
        assertThat(api.store.gets.getLast().r()).isEqualTo(new ReplicaCount.Exactly(3));
    }
}
