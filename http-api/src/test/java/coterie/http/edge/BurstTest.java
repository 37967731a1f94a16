package coterie.http.edge;

import static coterie.http.BadInputTest.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.http.ApiServer;
import coterie.http.RawClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Many clients that send requests at the same moment. */
class BurstTest {

    private static final int CLIENTS = 3 * LoadShedder.MAX_STARTS_PER_ITERATION;

    /**
     * Sized so that one burst fits the body quota, but not if an earlier burst leaked its quota.
     */
    private static final String BODY = "x".repeat(30);

    private static final int BURSTS = 4;

    @AutoClose private final ApiServer api = new ApiServer(3);

    /**
     * Sends the request from all clients while the event loop is blocked, so that it reads them all
     * in one iteration.
     */
    private List<RawClient.Response> burst(String method, String headers, String body) {
        List<RawClient> clients = Stream.generate(api::client).limit(CLIENTS).toList();
        try {
            clients.forEach(client -> client.request("GET", "/v1/node"));
            String requestSuffix =
                    String.format(
                            Locale.ROOT,
                            " HTTP/1.1\r\nHost: localhost\r\n%sContent-Length: %d\r\n\r\n%s",
                            headers,
                            body.length(),
                            body);
            synchronized (api.store) { // blocks the event loop
                for (int i = 0; i < CLIENTS; i++) {
                    clients.get(i).send(method + " /v1/kv/b/k" + i + requestSuffix);
                }
            }
            List<RawClient.Response> responses = new ArrayList<>();
            clients.forEach(client -> responses.add(client.receive()));
            return responses;
        } finally {
            clients.forEach(RawClient::close);
        }
    }

    @Test
    void burstLargerThanOneIterationIsFullyServed() {
        assertThat(burst("GET", "", "")).allMatch(response -> response.status() == 404);
        assertThat(burst("DELETE", "", "")).allMatch(response -> response.status() == 204);
    }

    @Test
    void exceptionInQueuedRequestFailsOnlyThatRequest() {
        api.store.failingGetNumber = LoadShedder.MAX_STARTS_PER_ITERATION + 30;
        assertThat(burst("GET", "", ""))
                .extracting(RawClient.Response::status)
                .containsOnly(404, 500)
                .containsOnlyOnce(500);
    }

    @Test
    void failedWriteReleasesItsBodyQuota() {
        api.store.throwsOnPut = true;
        // Prevents shedding, however long it takes to log all the failures.
        String longTimeout = "Coterie-Timeout-Ms: 60000\r\n";
        for (int burst = 1; burst <= BURSTS; burst++) {
            assertThat(burst("PUT", longTimeout, BODY))
                    .allMatch(response -> response.status() == 500);
        }
        api.store.throwsOnPut = false;
        assertThat(burst("PUT", longTimeout, BODY)).allMatch(response -> response.status() == 204);
    }

    @Test
    @Timeout(60)
    void queuedRequestOfDisconnectedClientIsNotExecuted() {
        int minWrites = CLIENTS;
        // Retries, because the kernel may report the disconnects only
        // after the requests have started.
        for (int burst = 1; burst <= 5 * BURSTS && minWrites > CLIENTS / 2; burst++) {
            int before = putCount();
            sendAndDisconnect();
            assertThat(api.request("GET", "/v1/kv/b/after-them-all").status()).isEqualTo(404);
            minWrites = Math.min(minWrites, putCount() - before);
        }
        assertThat(minWrites).isLessThanOrEqualTo(CLIENTS / 2);
        while (!metrics().contains("coterie_http_requests_running 1.0")) {
            // The store's responses to the disconnected clients are still in flight.
            Thread.onSpinWait();
        }

        // After a freeze the burst may run no write at all, so this shows that writes are counted.
        int countBefore = putCount();
        assertThat(api.request("DELETE", "/v1/kv/b/k0").status()).isEqualTo(204);
        assertThat(putCount()).isGreaterThan(countBefore);
    }

    private String metrics() {
        return api.request("GET", "/metrics").text();
    }

    private int putCount() {
        synchronized (api.store) {
            return api.store.puts.size();
        }
    }

    private void sendAndDisconnect() {
        List<RawClient> clients = Stream.generate(api::client).limit(CLIENTS).toList();
        clients.forEach(client -> client.request("GET", "/v1/node"));
        synchronized (api.store) { // blocks the event loop
            for (int i = 0; i < CLIENTS; i++) {
                clients.get(i)
                        .send("DELETE /v1/kv/b/k" + i + " HTTP/1.1\r\nHost: localhost\r\n\r\n");
                clients.get(i).close();
            }
        }
    }

    @Test
    void queuedRequestWithShortTimeoutIsShedWith429() {
        api.store.writeDelayNanos = 1_000_000;
        int shedSoFar = 0;
        for (int burst = 1; burst <= BURSTS; burst++) {
            List<RawClient.Response> responses = burst("PUT", "Coterie-Timeout-Ms: 1\r\n", BODY);
            List<RawClient.Response> shed =
                    responses.stream().filter(response -> response.status() == 429).toList();
            assertThat(shed).hasSizeBetween(1, CLIENTS - LoadShedder.MAX_STARTS_PER_ITERATION);
            shed.forEach(
                    response -> assertProblem(response, 429, "overloaded", "nothing was done"));
            assertThat(shed.getFirst().requiredHeader("Retry-After")).isEqualTo("1");
            shedSoFar += shed.size();
            assertThat(metrics()).contains("coterie_http_shed_total " + shedSoFar + ".0");
        }
    }
}
