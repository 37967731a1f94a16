package coterie.server;

import static coterie.http.BadInputTest.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.config.Settings;
import coterie.http.ApiServer;
import coterie.http.RawClient;
import coterie.replication.api.PutRequest;
import coterie.ring.Key;
import coterie.storage.version.Content;
import java.net.InetAddress;
import java.util.function.DoublePredicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Clients that take too much, or too long, and what the others get meanwhile. */
class ClientLimitsTest {

    private static final String GET = "GET /v1/kv/b/k HTTP/1.1\r\nHost: x\r\n\r\n";
    private static final String PUT = "PUT /v1/kv/b/k HTTP/1.1\r\nHost: x\r\n";

    private static ApiServer with(Setting setting, String value) {
        Settings settings =
                Settings.from(
                        new SettingSources()
                                .flag(Setting.LIMITS_CLIENT_PERCENT, "50")
                                .flag(setting, value));
        return new ApiServer(settings.clients(), settings.security().access());
    }

    private static void await(ApiServer api, String gauge, DoublePredicate isSo) {
        long deadline = System.nanoTime() + 20_000_000_000L;
        while (!isSo.test(api.registry.get("coterie.http." + gauge).gauge().value())) {
            assertThat(System.nanoTime()).as(gauge).isLessThan(deadline);
            Thread.onSpinWait();
        }
    }

    private static RawClient from(ApiServer api, int host) {
        return new RawClient(api.port(), InetAddress.ofLiteral("127.0.0." + host));
    }

    @Test
    void aTransactionForWhichThereIsNeverRoomIsTooLargeAndNotToBeSentAgain() {
        try (ApiServer api = with(Setting.LIMITS_BYTES, "1MiB")) {
            assertProblem(
                    api.put("/v1/transactions/t", " ".repeat(600_000)),
                    413,
                    "value-too-large",
                    "524288");
        }
    }

    @Test
    void anAddressHasItsPartOfTheConnectionsAndTheNodeItsLimit() {
        try (ApiServer api = with(Setting.LIMITS_CONNECTIONS, "2");
                RawClient first = api.client()) {
            assertThat(first.request("GET", "/v1/node").status()).isEqualTo(200);
            assertProblem(
                    api.request("GET", "/v1/node"),
                    429,
                    "overloaded",
                    "address has reached its limit of connections");
            assertThat(api.request("GET", "/health/live").status()).isEqualTo(200);
            try (RawClient second = from(api, 2)) {
                assertThat(second.request("GET", "/v1/node").status()).isEqualTo(200);
                try (RawClient third = from(api, 3)) {
                    assertProblem(
                            third.request("GET", "/v1/node"),
                            429,
                            "overloaded",
                            "the node has reached its limit");
                }
            }
            first.reset();
            await(api, "connections", count -> count == 0);
            assertThat(api.request("GET", "/v1/node").status()).isEqualTo(200);
        }
    }

    @Test
    void anAddressHasItsPartOfTheRequestsUntilItsClientGoes() {
        try (ApiServer api = with(Setting.LIMITS_REQUESTS, "2");
                RawClient slow = api.client();
                RawClient other = from(api, 2)) {
            slow.send(PUT + "Content-Length: 9\r\n\r\nhalf");
            await(api, "held.bytes", bytes -> bytes == 9);
            assertProblem(
                    api.request("GET", "/v1/node"), 429, "overloaded", "its limit of requests");
            assertThat(other.request("GET", "/v1/node").status()).isEqualTo(200);

            slow.endOutput();
            await(api, "requests.running", count -> count == 0);
            assertThat(api.request("GET", "/v1/kv/b/k").status()).isEqualTo(404);
        }
    }

    @Test
    void aSlowHeadAndASlowBodyAreCutOffAndAnIdleConnectionIsNot() {
        try (ApiServer api = with(Setting.SLOW_TIMEOUT, "1s");
                RawClient idle = api.client();
                RawClient head = api.client();
                RawClient body = api.client()) {
            assertThat(
                            idle.request(
                                            "PUT",
                                            "/v1/kv/b/j",
                                            new byte[9],
                                            "A:b\r\n".repeat(20) + "C:   d ")
                                    .status())
                    .isEqualTo(204);
            head.send(PUT + "X: " + "x".repeat(1_000));
            body.send(PUT + "Content-Length: 9\r\n\r\nhalf");

            assertProblem(body.receive(), 400, "bad-request", "stopped after 4 bytes");
            await(api, "connections", count -> count == 1);
            await(api, "held.bytes", bytes -> bytes == 0);
            assertThat(idle.request("GET", "/v1/node").status()).isEqualTo(200);
        }
    }

    @Test
    void unfinishedHeadsCountAsBytesInFlight() {
        try (ApiServer api = with(Setting.LIMITS_BYTES, "1MiB");
                RawClient one = api.client();
                RawClient two = api.client()) {
            one.send(PUT + "a:b\r\n".repeat(4_000));
            await(api, "held.bytes", bytes -> bytes > 600_000);
            await(api, "connections", count -> count == 2);
            two.send(PUT + "a:b\r\n".repeat(300));
            await(api, "connections", count -> count == 1);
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
    void whoSendsAheadAndDoesNotReadIsServedNoFurther() {
        try (ApiServer api = with(Setting.LIMITS_BYTES, "8MiB");
                RawClient deaf = api.client()) {
            storeLarge(api, 1 << 20);
            deaf.send(GET.repeat(100));
            await(api, "held.bytes", bytes -> bytes > 0);
            for (int i = 0; i < 100; i++) {
                assertThat(api.request("GET", "/v1/kv/b/k").status()).isEqualTo(200);
            }
            for (int i = 0; i < 100; i++) {
                assertThat(deaf.receive().body()).hasSize(1 << 20);
            }
        }
    }

    @Test
    void answersThatNobodyReadsFillOnlyTheirAddressesPart() {
        try (ApiServer api = with(Setting.LIMITS_BYTES, "12MiB");
                RawClient deaf = api.client();
                RawClient other = from(api, 2)) {
            storeLarge(api, 9 << 20);
            deaf.send(GET);
            await(api, "held.bytes", bytes -> bytes > 0);

            assertProblem(api.request("GET", "/v1/kv/b/k"), 429, "overloaded", "response bytes");
            assertThat(api.request("GET", "/openapi.json").status()).isEqualTo(429);
            assertThat(other.request("GET", "/v1/kv/b/k").status()).isEqualTo(200);
            deaf.reset();
            await(api, "held.bytes", bytes -> bytes == 0);
        }
    }

    @Test
    void aPageIsNoLongerThanTheOperatorSays() {
        try (ApiServer api = with(Setting.LIMITS_LISTING_KEYS, "7")) {
            api.request("GET", "/v1/kv/b?limit=5000");
            assertThat(api.store.lists.getLast().limit()).isEqualTo(7);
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
    void noRequestIsSmuggledBehindOneWhoseEndIsUnclear(String framing) {
        try (ApiServer api = new ApiServer(3);
                RawClient client = api.client()) {
            client.send(
                    PUT
                            + framing
                            + "\r\n\r\n0\r\n\r\nDELETE /v1/kv/b/k HTTP/1.1\r\nHost: x\r\n\r\n");

            assertThat(client.receive().status()).isEqualTo(400);
            await(api, "connections", count -> count == 0);
            await(api, "requests.running", count -> count == 0);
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
