package coterie.http.usage;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.ListRequest;
import coterie.console.UsageReport;
import coterie.http.ApiServer;
import coterie.http.RawClient;
import coterie.http.edge.ClientLimits;
import coterie.http.edge.TrustedProxies;
import coterie.ring.await.Await;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A {@code 429} is in the usage report, however early it is sent. */
class RejectedUseTest {
    private static final int LIMIT_BYTES = 1_000;

    private static ApiServer serverWith(int connections, int requests) {
        return new ApiServer(
                new ClientLimits(
                        connections,
                        requests,
                        2,
                        LIMIT_BYTES,
                        100,
                        ListRequest.MAX_LIMIT,
                        Duration.ofHours(1),
                        Duration.ofHours(1),
                        TrustedProxies.NONE),
                ApiServer.OPEN_ACCESS);
    }

    /** Takes a connection, a request slot and all memory for bodies. */
    private static void startUpload(ApiServer api, RawClient client) {
        client.send(
                "PUT /v1/kv/slow/k HTTP/1.1\r\nHost: x\r\nContent-Length: "
                        + LIMIT_BYTES
                        + "\r\n\r\nx");
        Await.until(
                "the body is reserved",
                () -> api.registry.get("coterie.http.held.bytes").gauge().value() == LIMIT_BYTES);
    }

    private static List<String> rows(ApiServer api) {
        Await.until("only the upload is in flight", () -> api.edge().requestsInFlight() == 1);
        Await.until(
                "a row exists",
                () ->
                        api.edge().usage().report().rows().stream()
                                .anyMatch(row -> row.failures() > 0));
        return api.edge().usage().report().rows().stream().map(RejectedUseTest::describe).toList();
    }

    private static String describe(UsageReport.Row row) {
        UsageReport.Label label = row.label();
        return "%s|%s|%s|%s|%s of %s"
                .formatted(
                        label.space().label(),
                        label.bucket(),
                        label.caller(),
                        label.kind().label(),
                        row.failures(),
                        row.requests());
    }

    @ParameterizedTest
    @CsvSource({
        "PUT, /v1/kv/photos/k, ordinary|photos|anonymous|write",
        "POST, /v1/kv/photos/k, ordinary|photos|anonymous|write",
        "PUT, /v1/kv-restore/photos/k, ordinary|photos|anonymous|write",
        "PUT, /v1/strong/photos/k, strong|photos|anonymous|write",
        "PUT, /v1/strong-json/photos/k, strong|photos|anonymous|write",
        "POST, /v1/batch, other||anonymous|write",
        "PUT, /v1/transactions/t, other||anonymous|write",
        "POST, /v1/snapshot, other||anonymous|read",
        "PUT, /v1/buckets/photos, other||anonymous|write"
    })
    void bodyBeyondTheLimitCountsUnderItsCaller(String method, String path, String row) {
        try (ApiServer api = serverWith(10, 10);
                RawClient slow = api.client();
                RawClient client = api.client()) {
            startUpload(api, slow);
            String type = path.equals("/v1/batch") ? "application/x-ndjson" : "application/json";

            RawClient.Response response =
                    client.request(method, path, new byte[9], "Content-Type: " + type);

            assertThat(response.status()).as(response.text()).isEqualTo(429);
            assertThat(rows(api)).containsExactly(row + "|1 of 1");
        }
    }

    /** The caller is not authenticated yet, so its path must not name a row. */
    @ParameterizedTest
    @CsvSource({
        "1, 10, PUT, /v1/kv/invented/k, other|||write",
        "10, 1, PUT, /v1/kv/invented/k, other|||write",
        "10, 1, GET, /v1/kv/invented/k, other|||read",
        "10, 1, GET, /v1/kv/invented, other|||scan",
        "10, 1, GET, /v1/locks/invented, lock|||wait",
        "10, 1, GET, /v1/node, other|||read"
    })
    void connectionOrRequestBeyondTheLimitCountsWithoutNames(
            int connections, int requests, String method, String path, String row) {
        try (ApiServer api = serverWith(connections, requests);
                RawClient slow = api.client()) {
            startUpload(api, slow);

            assertThat(api.request(method, path).status()).isEqualTo(429);
            assertThat(rows(api)).containsExactly(row + "|1 of 1");
            assertThat(api.edge().usage().report().keys()).isEmpty();
        }
    }
}
