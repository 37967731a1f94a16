package coterie.http.keys;

import static coterie.http.BadInputTest.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.Failure.ReplicaReport;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.WriteOutcome;
import coterie.http.ApiServer;
import coterie.http.RawClient;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.update.Change;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The responses to well-formed requests that the cluster cannot fulfil. */
class FailureMappingTest {

    private ApiServer api;

    @BeforeEach
    void start() {
        api = new ApiServer(3);
    }

    @AfterEach
    void stop() {
        api.close();
    }

    @Test
    void siblingLimitErrorReportsTheLimit() {
        for (int i = 0; i < 4; i++) {
            assertThat(api.put("/v1/kv/b/k", "x" + i).status()).isEqualTo(204);
        }
        RawClient.Response response = api.put("/v1/kv/b/k", "one more");
        assertProblem(response, 409, "too-many-siblings", "4", "merge");
        assertThat(response.json().get("limit").asInt()).isEqualTo(4);
        api.store.nextWrite = new WriteOutcome.Rejected(new Change.SiblingsTooLarge(10_000));
        assertThat(api.put("/v1/kv/b/k", "x").json().get("limit").asLong()).isEqualTo(10_000);
        api.store.nextWrite = new WriteOutcome.Rejected(new Change.UnissuedDot(7));
        assertProblem(api.put("/v1/kv/b/k", "x"), 400, "bad-request", "Coterie-Context");
    }

    @Test
    void quorumFailureListsStateOfEachReplica() {
        List<ReplicaReport> reports =
                List.of(
                        new ReplicaReport(
                                new Target(new NodeId("n4"), new NodeId("n1")), ReplicaState.OK),
                        new ReplicaReport(Target.primary(new NodeId("n2")), ReplicaState.TIMEOUT),
                        new ReplicaReport(
                                Target.primary(new NodeId("n3")), ReplicaState.UNREACHABLE));
        api.store.nextWrite = new Failure.QuorumNotMet(2, 1, reports, Failure.Outcome.UNKNOWN);
        RawClient.Response write = api.put("/v1/kv/b/k", "x");
        assertProblem(
                write,
                503,
                "quorum-not-met",
                "2 replicas must respond, but n2 timed out, n3 is unreachable",
                "a lower W may succeed");
        assertThat(write.json().get("required").asInt()).isEqualTo(2);
        assertThat(write.json().get("received").asInt()).isEqualTo(1);
        assertThat(write.json().get("outcome").asString()).isEqualTo("unknown");
        assertThat(write.json().get("replicas").toString())
                .isEqualTo("{\"n4(for n1)\":\"ok\",\"n2\":\"timeout\",\"n3\":\"unreachable\"}");
        api.store.nextRead = new Failure.QuorumNotMet(2, 1, reports, Failure.Outcome.NOTHING_DONE);
        RawClient.Response read = api.request("GET", "/v1/kv/b/k");
        assertProblem(read, 503, "quorum-not-met", "2 replicas must respond", "a lower R");
        assertThat(read.json().has("outcome")).isFalse();
    }

    @Test
    void failedListingReportsCoordinatorAndEpoch() {
        api.store.nextList =
                new Failure.QuorumNotMet(1, 0, List.of(), Failure.Outcome.NOTHING_DONE);
        RawClient.Response list = api.request("GET", "/v1/kv/b");
        assertProblem(list, 503, "quorum-not-met", "1 replica must respond, but only 0 did");
        assertThat(list.header("Coterie-Coordinator")).isEqualTo("n1");
        assertThat(list.header("Coterie-Epoch")).isNotNull();
    }

    @Test
    void eachKindOfFailureHasItsOwnProblemCode() {
        api.store.nextRead = Failure.Overloaded.OVERLOADED;
        RawClient.Response overloaded = api.request("GET", "/v1/kv/b/k");
        assertProblem(overloaded, 429, "overloaded");
        assertThat(overloaded.header("Retry-After")).isEqualTo("1");
        api.store.nextWrite = Failure.StorageFull.FULL;
        assertProblem(api.put("/v1/kv/b/k", "x"), 507, "insufficient-storage");
        api.store.nextWrite = new Failure.NotReady("the shard is starting");
        assertProblem(api.put("/v1/kv/b/k", "x"), 503, "not-ready", "the shard is starting");
        api.store.nextRead = new Failure.UnknownMember(new NodeId("n9"));
        assertProblem(api.request("GET", "/v1/kv/b/k"), 404, "not-found", "n9");
        api.store.nextRead = new Failure.InvalidQuorum(5, 4, 3);
        assertProblem(api.request("GET", "/v1/kv/b/k"), 400, "invalid-quorum");
    }

    @Test
    void drainingNodeRejectsWithConnectionClose() {
        api.gate.drain();
        RawClient.Response response = api.put("/v1/kv/b/k", "x");
        assertProblem(response, 503, "not-ready", "draining");
        assertThat(response.header("Connection")).isEqualTo("close");
        assertProblem(api.request("GET", "/health/ready"), 503, "not-ready", "draining");
        assertThat(api.request("GET", "/health/live").status()).isEqualTo(200);
    }

    @Test
    void bodyBeyondMemoryQuotaIsRejectedWith429() {
        api.store.dropsResponses = true;
        String body = "x".repeat(ApiServer.MAX_VALUE_BYTES);
        try (RawClient first = api.client()) {
            for (int i = 0; i < 10; i++) {
                RawClient waiting = api.client();
                waiting.send(
                        "PUT /v1/kv/b/k HTTP/1.1\r\nHost: x\r\nContent-Length: "
                                + body.length()
                                + "\r\n\r\n"
                                + body);
                // The response to a later request proves that the body has been read.
                assertThat(first.request("GET", "/health/live").status()).isEqualTo(200);
            }
            assertProblem(api.put("/v1/kv/b/k", body), 429, "overloaded");
        }
    }
}
