package coterie.http.edge;

import static coterie.http.BadInputTest.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.console.UsageReport;
import coterie.http.ApiServer;
import coterie.http.RawClient;
import coterie.ring.await.Await;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Many clients that send requests at the same moment. */
class BurstTest {

    /** How many requests of one caller an idle node with four event loops starts at once. */
    private static final int STARTS = 128;

    private static final int CLIENTS = STARTS + 64;

    /**
     * Sized so that one burst fits the body quota, but not if an earlier burst leaked its quota.
     */
    private static final String BODY = "x".repeat(30);

    private static final int BURSTS = 4;

    @AutoClose private final ApiServer api = new ApiServer(3);

    private final AtomicLong nanos = new AtomicLong();

    private final List<RawClient> clients = Stream.generate(api::client).limit(CLIENTS).toList();

    @BeforeEach
    void prepare() {
        api.edge().admission().setClock(nanos::get);
        // A response shows that the event loop has accepted the connection.
        clients.forEach(client -> client.request("GET", "/v1/node"));
    }

    @AfterEach
    void disconnect() {
        clients.forEach(RawClient::close);
    }

    private void send(String method, String headers, String body) {
        String suffix =
                " HTTP/1.1\r\nHost: localhost\r\n%sContent-Length: %s\r\n\r\n%s"
                        .formatted(headers, body.length(), body);
        for (int i = 0; i < CLIENTS; i++) {
            clients.get(i).send(method + " /v1/kv/b/k" + i + suffix);
        }
    }

    private List<RawClient.Response> burst(String method, String headers, String body) {
        api.whileEventLoopsAreBlocked(() -> send(method, headers, body));
        return clients.stream().map(RawClient::receive).toList();
    }

    @Test
    void burstLargerThanTheWindowIsFullyServed() {
        assertThat(burst("GET", "", "")).allMatch(response -> response.status() == 404);
        assertThat(burst("DELETE", "", "")).allMatch(response -> response.status() == 204);
    }

    @Test
    void exceptionInQueuedRequestFailsOnlyThatRequest() {
        api.store.failingGetNumber = STARTS + 30;
        assertThat(burst("GET", "", ""))
                .extracting(RawClient.Response::status)
                .containsOnly(404, 500)
                .containsOnlyOnce(500);
    }

    @Test
    void failedWriteReleasesItsBodyQuota() {
        api.store.throwsOnPut = true;
        for (int burst = 1; burst <= BURSTS; burst++) {
            assertThat(burst("PUT", "", BODY)).allMatch(response -> response.status() == 500);
        }
        api.store.throwsOnPut = false;
        assertThat(burst("PUT", "", BODY)).allMatch(response -> response.status() == 204);
    }

    @Test
    void queuedRequestOfDisconnectedClientIsNotExecuted() {
        // The first ones start before the next poll reveals the disconnects.
        assertThat(writesOfClientsThatLeft()).isEqualTo(STARTS);
    }

    @Test
    void noRequestOfAClientThatLeftAFrozenNodeIsExecuted() {
        api.store.mayHaveBacklog = true;
        assertThat(writesOfClientsThatLeft()).isZero();
    }

    private String metrics() {
        return api.request("GET", "/metrics").text();
    }

    private int writesOfClientsThatLeft() {
        api.whileEventLoopsAreBlocked(() -> {
            send("DELETE", "", "");
            disconnect();
        });
        assertThat(api.request("GET", "/v1/kv/b/after-them-all").status()).isEqualTo(404);
        Await.until(
                "only the request for the metrics is running",
                () -> metrics().contains("coterie_http_requests_running 1.0"));
        synchronized (api.store) {
            return api.store.puts.size();
        }
    }

    @Test
    void shedRequestsCountForTheirBucketAndKey() {
        api.edge().admission().setClock(() -> nanos.addAndGet(1_000_000));
        for (int burst = 0; burst < 2; burst++) {
            var _ = burst("PUT", "Coterie-Timeout-Ms: 1\r\n", BODY);
        }
        Await.until("all are counted", () -> api.edge().requestsInFlight() == 0);

        UsageReport report = api.edge().usage().report();

        assertThat(report.rows())
                .singleElement()
                .satisfies(row -> {
                    assertThat(row.requests()).isEqualTo(2 * CLIENTS);
                    assertThat(row.failures()).isEqualTo(2 * (CLIENTS - STARTS));
                });
        double seconds = Math.max(1, (report.uptimeMillis() + 1) / 1e3);
        assertThat(Math.round(report.operationsPerSecond() * seconds))
                .as("the operations for which the sampled keys stand")
                .isGreaterThanOrEqualTo(2 * CLIENTS);
    }

    @Test
    void shedBatchIsRejectedAsAWholeAndCountsEvenIfItsItemsAreInvalid() {
        api.edge().admission().setClock(() -> nanos.addAndGet(1_000_000));
        String body =
                "{'op':'get','bucket':'b','key':''}".replace('\'', '"').concat("\n").repeat(4);
        String request =
                "POST /v1/batch HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-ndjson\r\n"
                        + "Coterie-Timeout-Ms: 1\r\nContent-Length: %s\r\n\r\n%s"
                                .formatted(body.length(), body);
        api.whileEventLoopsAreBlocked(() -> clients.forEach(client -> client.send(request)));

        long shed = clients.stream().filter(client -> client.receive().status() == 429).count();

        assertThat(shed).isPositive();
        assertThat(api.edge().usage().report().rows())
                .extracting(UsageReport.Row::failures)
                .containsExactly(shed);
    }

    @Test
    void queuedRequestWithShortTimeoutIsShedWith429() {
        api.edge().admission().setClock(() -> nanos.addAndGet(1_000_000));
        int shedSoFar = 0;
        for (int burst = 1; burst <= BURSTS; burst++) {
            List<RawClient.Response> responses = burst("PUT", "Coterie-Timeout-Ms: 1\r\n", BODY);
            List<RawClient.Response> shed =
                    responses.stream().filter(response -> response.status() == 429).toList();
            assertThat(shed).hasSize(CLIENTS - STARTS);
            shed.forEach(
                    response -> assertProblem(response, 429, "overloaded", "nothing was done"));
            assertThat(shed.getFirst().requiredHeader("Retry-After")).isEqualTo("1");
            shedSoFar += shed.size();
            assertThat(metrics()).contains("coterie_http_shed_total " + shedSoFar + ".0");
        }
    }

    @Test
    void usageNamesTheCallerWhoseRequestsWereShed() {
        api.edge().admission().setClock(() -> nanos.addAndGet(1_000_000));
        long shed =
                burst("PUT", "Coterie-Timeout-Ms: 1\r\n", BODY).stream()
                        .filter(response -> response.status() == 429)
                        .count();

        JsonNode slowed = api.request("GET", "/v1/cluster/usage").json().at("/slowed/0");

        assertThat(slowed.path("caller").asString()).isEqualTo("127.0.0.1");
        assertThat(slowed.path("bucket").asString()).isEqualTo("b");
        assertThat(slowed.at("/counts/0/failures").asLong()).isPositive().isEqualTo(shed);
    }
}
