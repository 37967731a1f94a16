package coterie.server;

import static coterie.http.BadInputTest.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.PutRequest;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.config.Settings;
import coterie.http.ApiServer;
import coterie.http.RawClient;
import coterie.ring.Key;
import coterie.ring.await.Await;
import coterie.ring.ports.TestPorts;
import coterie.storage.version.Content;
import java.util.function.DoublePredicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the limits on greedy and slow clients, and that other clients are still served. The gauge
 * {@code held.bytes} counts the request and response bytes that the node is buffering.
 */
class ClientLimitsTest {

    private static final String GET = "GET /v1/kv/b/k HTTP/1.1\r\nHost: x\r\n\r\n";
    private static final String PUT = "PUT /v1/kv/b/k HTTP/1.1\r\nHost: x\r\n";

    private static ApiServer serverWith(Setting setting, String value) {
        Settings settings =
                Settings.from(
                        new SettingSources()
                                .flag(Setting.LIMITS_CLIENT_PERCENT, "50")
                                .flag(setting, value));
        return new ApiServer(settings.clients(), settings.security().access());
    }

    private static void awaitGauge(ApiServer api, String gauge, DoublePredicate condition) {
        Await.until(
                gauge + " has the expected value",
                () -> condition.test(api.registry.get("coterie.http." + gauge).gauge().value()));
    }

    private static RawClient connectFrom(ApiServer api, int host) {
        return new RawClient(api.port(), TestPorts.loopback(host));
    }

    @Test
    void transactionLargerThanByteLimitIsRejectedAsTooLargeNotOverloaded() {
        try (ApiServer api = serverWith(Setting.LIMITS_BYTES, "1MiB")) {
            assertProblem(
                    api.put("/v1/transactions/t", " ".repeat(600_000)),
                    413,
                    "value-too-large",
                    "524288");
        }
    }

    @Test
    void connectionsAreLimitedPerAddressAndPerNode() {
        try (ApiServer api = serverWith(Setting.LIMITS_CONNECTIONS, "2");
                RawClient first = api.client()) {
            assertThat(first.request("GET", "/v1/node").status()).isEqualTo(200);
            assertProblem(
                    api.request("GET", "/v1/node"),
                    429,
                    "overloaded",
                    "address has reached its limit of connections");
            assertThat(api.request("GET", "/health/live").status()).isEqualTo(200);
            try (RawClient second = connectFrom(api, 2)) {
                assertThat(second.request("GET", "/v1/node").status()).isEqualTo(200);
                try (RawClient third = connectFrom(api, 3)) {
                    assertProblem(
                            third.request("GET", "/v1/node"),
                            429,
                            "overloaded",
                            "the node has reached its limit");
                }
            }
            first.reset();
            awaitGauge(api, "connections", count -> count == 0);
            assertThat(api.request("GET", "/v1/node").status()).isEqualTo(200);
        }
    }

    @Test
    void onlyClientsOfATrustedProxyHaveTheirOwnShares() {
        Settings settings =
                Settings.from(
                        new SettingSources()
                                .flag(Setting.LIMITS_CLIENT_PERCENT, "25")
                                .flag(Setting.LIMITS_CONNECTIONS, "4")
                                .flag(Setting.LIMITS_REQUESTS, "4")
                                .flag(Setting.TRUSTED_PROXIES, "127.0.0.1"));
        String busy = "X-Forwarded-For: 192.0.2.1";
        try (ApiServer api = new ApiServer(settings.clients(), settings.security().access());
                RawClient slow = api.client();
                RawClient proxy = api.client();
                RawClient untrusted = connectFrom(api, 2)) {
            slow.send(PUT + busy + "\r\nContent-Length: 9\r\n\r\nhalf");
            awaitGauge(api, "held.bytes", bytes -> bytes == 9);

            assertProblem(
                    proxy.request("GET", "/v1/node", busy),
                    429,
                    "overloaded",
                    "address has reached its limit of requests");
            assertThat(proxy.request("GET", "/v1/node", busy + ", 192.0.2.2").status())
                    .isEqualTo(200);
            assertThat(proxy.request("GET", "/v1/node").status()).isEqualTo(200);
            assertThat(untrusted.request("GET", "/v1/node", busy).status()).isEqualTo(200);
        }
    }

    @Test
    void requestCountsTowardsAddressLimitUntilClientDisconnects() {
        try (ApiServer api = serverWith(Setting.LIMITS_REQUESTS, "2");
                RawClient slow = api.client();
                RawClient other = connectFrom(api, 2)) {
            slow.send(PUT + "Content-Length: 9\r\n\r\nhalf");
            awaitGauge(api, "held.bytes", bytes -> bytes == 9);
            assertProblem(
                    api.request("GET", "/v1/node"), 429, "overloaded", "its limit of requests");
            assertThat(other.request("GET", "/v1/node").status()).isEqualTo(200);

            slow.endOutput();
            awaitGauge(api, "requests.running", count -> count == 0);
            assertThat(api.request("GET", "/v1/kv/b/k").status()).isEqualTo(404);
        }
    }

    @Test
    void slowHeadersAndBodiesTimeOutButIdleConnectionsDoNot() {
        try (ApiServer api = serverWith(Setting.SLOW_TIMEOUT, "1s");
                RawClient idle = api.client();
                RawClient slowHeaders = api.client();
                RawClient slowBody = api.client()) {
            assertThat(
                            idle.request(
                                            "PUT",
                                            "/v1/kv/b/j",
                                            new byte[9],
                                            "A:b\r\n".repeat(20) + "C:   d ")
                                    .status())
                    .isEqualTo(204);
            slowHeaders.send(PUT + "X: " + "x".repeat(1_000));
            slowBody.send(PUT + "Content-Length: 9\r\n\r\nhalf");

            assertProblem(slowBody.receive(), 400, "bad-request", "stopped after 4 bytes");
            awaitGauge(api, "connections", count -> count == 1);
            awaitGauge(api, "held.bytes", bytes -> bytes == 0);
            assertThat(idle.request("GET", "/v1/node").status()).isEqualTo(200);
        }
    }

    @Test
    void incompleteHeadersCountTowardsByteLimit() {
        try (ApiServer api = serverWith(Setting.LIMITS_BYTES, "1MiB");
                RawClient first = api.client();
                RawClient second = api.client()) {
            first.send(PUT + "a:b\r\n".repeat(4_000));
            awaitGauge(api, "held.bytes", bytes -> bytes > 600_000);
            awaitGauge(api, "connections", count -> count == 2);
            second.send(PUT + "a:b\r\n".repeat(300));
            awaitGauge(api, "connections", count -> count == 1);
        }
    }

    private static void storeLarge(ApiServer api, int bytes) {
        api.store.put(
                new PutRequest(
                        Key.of("b", new byte[] {'k'}),
                        new Content("a/b", new byte[bytes]),
                        null,
                        null,
                        null,
                        null,
                        1),
                _ -> {});
    }

    @Test
    @Tag("ci")
    void pipelinedRequestsPauseUntilClientReadsResponses() {
        try (ApiServer api = serverWith(Setting.LIMITS_BYTES, "8MiB");
                RawClient stalledReader = api.client()) {
            storeLarge(api, 1 << 20);
            stalledReader.send(GET.repeat(100));
            awaitGauge(api, "held.bytes", bytes -> bytes > 0);
            for (int i = 0; i < 100; i++) {
                assertThat(api.request("GET", "/v1/kv/b/k").status()).isEqualTo(200);
            }
            for (int i = 0; i < 100; i++) {
                assertThat(stalledReader.receive().body()).hasSize(1 << 20);
            }
        }
    }

    @Test
    void unreadResponsesExhaustOnlyTheirOwnAddressLimit() {
        try (ApiServer api = serverWith(Setting.LIMITS_BYTES, "12MiB");
                RawClient stalledReader = api.client();
                RawClient other = connectFrom(api, 2)) {
            storeLarge(api, 9 << 20);
            stalledReader.send(GET);
            awaitGauge(api, "held.bytes", bytes -> bytes > 0);

            assertProblem(api.request("GET", "/v1/kv/b/k"), 429, "overloaded", "response bytes");
            assertThat(api.request("GET", "/openapi.json").status()).isEqualTo(429);
            assertThat(other.request("GET", "/openapi.json").status()).isEqualTo(200);
            // A second copy of the large value does not fit into the node's limit.
            assertProblem(other.request("GET", "/v1/kv/b/k"), 429, "overloaded", "the node");
            stalledReader.reset();
            awaitGauge(api, "held.bytes", bytes -> bytes == 0);
        }
    }

    @Test
    void listingPageIsCappedAtConfiguredLimit() {
        try (ApiServer api = serverWith(Setting.LIMITS_LISTING_KEYS, "7")) {
            api.request("GET", "/v1/kv/b?limit=5000");
            assertThat(api.store.listRequests.getLast().limit()).isEqualTo(7);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Content-Length: 5\r\nTransfer-Encoding: chunked",
                "Content-Length: 0\r\nContent-Length: 5",
                "Content-Length: +5",
                "Content-Length : 5",
                "Transfer-Encoding: xchunked",
                "Transfer-Encoding: chunked, identity",
                "Transfer-Encoding: gzip, chunked",
                "Transfer-Encoding: identity\r\nContent-Length: 5",
                "X: y\nTransfer-Encoding: chunked"
            })
    void ambiguousFramingIsRejectedToPreventRequestSmuggling(String framing) {
        try (ApiServer api = new ApiServer(3);
                RawClient client = api.client()) {
            client.send(
                    PUT
                            + framing
                            + "\r\n\r\n0\r\n\r\nDELETE /v1/kv/b/k HTTP/1.1\r\nHost: x\r\n\r\n");

            assertThat(client.receive().status()).isEqualTo(400);
            awaitGauge(api, "connections", count -> count == 0);
            awaitGauge(api, "requests.running", count -> count == 0);
            assertThat(api.store.puts).isEmpty();
        }
    }

    /** CVE-2026-102479: a proxy sees two requests here, and the node must see the same two. */
    @ParameterizedTest
    @ValueSource(strings = {"Content-Xength", "content-xength", "Content-Lengtx"})
    void aHeaderThatResemblesContentLengthDoesNotFrameABody(String name) {
        String second = "GET /v1/kv/b/absent HTTP/1.1\r\nHost: x\r\n\r\n";
        try (ApiServer api = new ApiServer(3);
                RawClient client = api.client()) {
            client.send(PUT + name + ": " + second.length() + "\r\n\r\n" + second);

            assertThat(client.receive().status()).isEqualTo(204);
            assertThat(api.request("GET", "/v1/kv/b/k").body()).isEmpty();
            assertThat(client.receive().status()).isEqualTo(404);
        }
    }
}
