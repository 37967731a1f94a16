package coterie.http.keys;

import static coterie.http.BadInputTest.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.http.ApiServer;
import coterie.http.FakeStrongKeys;
import coterie.http.RawClient;
import coterie.ring.await.Await;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Locks over HTTP. */
class LockRoutesTest {

    private static final String LOCK_PATH = "/v1/locks/backup";

    private final FakeStrongKeys strong = new FakeStrongKeys();

    @AutoClose private final ApiServer api = new ApiServer(3, strong);

    private RawClient.Response acquire(String body) {
        return api.send("POST", LOCK_PATH, body);
    }

    private RawClient.Response renew(String body) {
        return api.put(LOCK_PATH, body);
    }

    private RawClient.Response release(String token) {
        return api.request("DELETE", LOCK_PATH + "?token=" + token);
    }

    @Test
    void lockIsAcquiredRenewedAndReleased() {
        RawClient.Response acquired = acquire("{\"owner\":\"a\",\"ttl\":\"50s\",\"wait\":\"5s\"}");
        assertThat(acquired.status()).isEqualTo(200);
        assertThat(acquired.text()).isEqualTo("{\"token\":1,\"ttl\":\"50s\"}");
        assertThat(renew("{\"token\":1}").text()).isEqualTo("{\"token\":1,\"ttl\":\"50s\"}");
        RawClient.Response released = release("1");
        assertThat(released.status()).isEqualTo(204);
        assertThat(released.body()).isEmpty();
        assertThat(release("1").status()).isEqualTo(204);
        assertThat(acquire("{\"owner\":\"b\"}").text()).isEqualTo("{\"token\":2,\"ttl\":\"10s\"}");
    }

    @Test
    void conflictOnHeldLockReportsItsOwner() {
        acquire("{\"owner\":\"grüße\",\"ttl\":\"1h\"}");
        RawClient.Response second = acquire("{\"owner\":\"b\",\"wait\":\"1ms\"}");
        assertProblem(second, 409, "locked", "lock 'backup' is held by 'grüße'");
        assertThat(second.json().get("owner").asString()).isEqualTo("grüße");
        release("1");
        assertProblem(renew("{\"token\":1}"), 409, "lost", "lock 'backup'");
        acquire("{\"owner\":\"c\"}");
        assertThat(renew("{\"token\":1}").json().get("owner").asString()).isEqualTo("c");
        assertProblem(release("1"), 409, "locked", "'c'");
    }

    @Test
    void waiterAcquiresLockOnceItIsReleased() throws Exception {
        acquire("{\"owner\":\"a\",\"ttl\":\"1h\"}");
        try (ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<RawClient.Response> waiting =
                    clients.submit(() -> acquire("{\"owner\":\"b\",\"wait\":\"50s\"}"));
            strong.awaitRequests(6);
            assertThat(waiting.isDone()).isFalse();
            release("1");
            assertThat(waiting.get().text()).isEqualTo("{\"token\":2,\"ttl\":\"10s\"}");
        }
    }

    @Test
    void drainingNodeRejectsLockWaiters() throws Exception {
        acquire("{\"owner\":\"a\",\"ttl\":\"1h\"}");
        try (ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<RawClient.Response> waiting =
                    clients.submit(() -> acquire("{\"owner\":\"b\",\"wait\":\"50s\"}"));
            strong.awaitRequests(6);
            api.gate.drain();
            assertProblem(waiting.get(), 503, "not-ready", "the node is stopping");
        }
        assertProblem(acquire("{\"owner\":\"c\"}"), 503, "not-ready", "draining");
    }

    @Test
    void disconnectedWaiterDoesNotAcquireLock() throws Exception {
        acquire("{\"owner\":\"a\",\"ttl\":\"1h\"}");
        try (RawClient client = api.client()) {
            String body = "{\"owner\":\"gone\",\"wait\":\"50s\"}";
            client.send(
                    "POST "
                            + LOCK_PATH
                            + " HTTP/1.1\r\nHost: x\r\nContent-Length: "
                            + body.length()
                            + "\r\n\r\n"
                            + body);
            strong.awaitRequests(6);
        }
        Await.until(
                "only the metrics request is in flight",
                () -> api.request("GET", "/metrics").text().contains("requests_running 1.0\n"));
        release("1");
        assertThat(acquire("{\"owner\":\"b\"}").json().get("token").asInt()).isEqualTo(2);
    }

    @Test
    void invalidAcquireBodyIsRejectedWithAllowedValues() {
        for (String ttl : List.of("\"0s\"", "\"365d\"", "\"-1s\"", "\"soon\"", "10", "null")) {
            String body = "{\"owner\":\"a\",\"ttl\":" + ttl + "}";
            assertProblem(acquire(body), 400, "bad-request", "ttl is " + ttl, "\"1s\" to \"1h\"");
        }
        assertProblem(
                acquire("{\"owner\":\"a\",\"wait\":\"51s\"}"),
                400,
                "bad-request",
                "wait is \"51s\"",
                "\"0s\" to \"50s\"");
        for (String owner : List.of("\"\"", "\" \"", "7", "\"a\\n\"", "null")) {
            String body = "{\"owner\":" + owner + "}";
            assertProblem(acquire(body), 400, "bad-request", "owner is " + owner, "1 to 200");
        }
        assertProblem(acquire("{}"), 400, "bad-request", "owner is null");
        String tooLong = "{\"owner\":\"" + "x".repeat(201) + "\"}";
        assertProblem(acquire(tooLong), 400, "bad-request", "owner is \"xxx", "1 to 200");
        assertProblem(
                acquire("{\"name\":\"a\"}"), 400, "bad-request", "'name'", "owner, ttl, wait");
        assertProblem(acquire("x"), 400, "bad-request", "not JSON");
        assertProblem(acquire("{\"owner\":\"" + "x".repeat(4096)), 413, "value-too-large", "4096");
        assertThat(strong.requests).isEmpty();
    }

    @Test
    void invalidFencingTokenIsRejected() {
        assertProblem(
                renew("{\"token\":1}"),
                400,
                "bad-request",
                "token is 1",
                "has never been acquired");
        assertProblem(release("1"), 400, "bad-request", "token is 1", "lock 'backup'");
        acquire("{\"owner\":\"a\"}");
        assertProblem(renew("{\"token\":2}"), 400, "bad-request", "token is 2", "is 1");
        for (String token : List.of("0", "-1", "1.5", "\"1\"", "null", "9999999999999999999")) {
            String body = "{\"token\":" + token + "}";
            assertProblem(renew(body), 400, "bad-request", "token is ", "positive number");
        }
        for (String token : List.of("", "0", "-1", "x", "9999999999999999999")) {
            assertProblem(
                    release(token), 400, "bad-request", "token is " + token, "positive number");
        }
        assertProblem(api.request("DELETE", LOCK_PATH), 400, "bad-request", "token");
        assertProblem(api.request("DELETE", LOCK_PATH + "?tok=1"), 400, "bad-request", "'tok'");
    }

    @Test
    void plainAndPercentEncodedNamesReferToTheSameLock() {
        String plain = "/v1/locks/jobs/nightly:1";
        String encoded = "/v1/locks/jobs%2Fnightly%3A1";
        assertProblem(api.request("GET", plain), 404, "not-found", "'jobs/nightly:1' is free");

        api.send("POST", plain, "{\"owner\":\"ann\",\"ttl\":\"1m\"}");

        assertThat(api.request("GET", encoded).text())
                .isEqualTo("{\"owner\":\"ann\",\"token\":1,\"ttl\":\"1m\"}");
        assertThat(api.put("/v1/strong/b/k", "v", "Coterie-Fence: jobs/nightly:1=1").status())
                .isEqualTo(204);
        api.request("DELETE", encoded + "?token=1");
        assertThat(api.request("GET", plain).status()).isEqualTo(404);
    }

    @Test
    void invalidLockNameOrHeaderIsRejected() {
        String body = "{\"owner\":\"a\"}";
        for (String name : List.of("a%20b", "~x", "a=b", "/a", ":a", "x".repeat(65), "%FF")) {
            assertProblem(api.send("POST", "/v1/locks/" + name, body), 400, "bad-request", "64");
        }
        assertThat(api.request("PATCH", LOCK_PATH).header("Allow"))
                .isEqualTo("GET, POST, PUT, DELETE");
        assertProblem(api.send("POST", LOCK_PATH, body, "Coterie-W: 2"), 400, "bad-request", "W");
        assertProblem(
                api.send("POST", LOCK_PATH, body, "Coterie-Timeout-Ms: 0"),
                400,
                "bad-request",
                "60000");
    }

    @Test
    void failureOfUnderlyingStrongKeyIsReported() {
        strong.nextOutcome =
                new Failure.QuorumNotMet(2, 1, List.of(), Failure.Outcome.NOTHING_DONE);
        RawClient.Response failed = acquire("{\"owner\":\"a\"}");
        assertProblem(
                failed,
                503,
                "quorum-not-met",
                "2 replicas must respond, but only 1 did",
                "nothing was written");
        assertThat(failed.json().get("outcome").asString()).isEqualTo("not-applied");
        strong.nextOutcome = Failure.Overloaded.OVERLOADED;
        assertProblem(renew("{\"token\":1}"), 429, "overloaded");
    }
}
