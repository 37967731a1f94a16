package coterie.http.edge;

import static coterie.http.BadInputTest.assertProblem;
import static coterie.http.edge.ConnectionMemory.PLAIN_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.FeedOutcome;
import coterie.http.ApiServer;
import coterie.http.RawClient;
import coterie.ring.await.Await;
import coterie.ring.ports.TestPorts;
import coterie.storage.memory.Quota;
import coterie.vertx.VertxInternals;
import io.netty.buffer.ByteBuf;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Connections and waiting requests count in the memory pool, and cannot fill it. */
class ConnectionMemoryTest {
    private static final String LIMIT = "the node has reached its limit of connection bytes";
    private static final String KEY = "/v1/kv/b/k";
    private static final String POLL = "/v1/changes/b?since=now&wait=50s";

    @AutoClose
    private final ApiServer api = new ApiServer(ApiServer.limits(16 << 20), ApiServer.OPEN_ACCESS);

    private final Quota quota = api.memory().connections();

    /** Stands for the connections of other clients. */
    private long fill(int percent) {
        long bytes = quota.limit() * percent / 100;
        quota.forceAcquire(bytes);
        return bytes;
    }

    private void awaitUsed(long bytes) {
        Await.until(bytes + " bytes are counted", () -> quota.used() == bytes);
    }

    private static String get(String target) {
        return "GET " + target + " HTTP/1.1\r\nHost: x\r\n\r\n";
    }

    @Test
    void connectionAndItsHeadersCountInThePoolUntilItCloses() {
        try (RawClient client = api.client()) {
            client.request("GET", KEY);
            Await.until(
                    "only the connection counts", () -> api.memory().usedBytes() == PLAIN_BYTES);

            client.send("GET / HTTP/1.1\r\nX: " + "x".repeat(10_000));
            Await.until("the headers count", () -> api.memory().usedBytes() > 100_000);
        }
        Await.until("the pool is empty", () -> api.memory().usedBytes() == 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {KEY + "?wait=50s", "/v1/strong/b/k?wait=50s", POLL})
    void waitingRequestCountsUntilItsClientDisconnects(String target) {
        api.feeds.outcome = null;
        try (RawClient client = api.client()) {
            client.send(get(target));
            Await.until(
                    "the request waits",
                    () -> api.feeds.watchListeners.size() + api.feeds.pageListeners.size() == 1);

            assertThat(quota.used()).isGreaterThan(PLAIN_BYTES + 2_048);
        }
        awaitUsed(0);
    }

    @Test
    void waitingRequestIsReleasedAfterItsTimeoutOrFailure() {
        api.feeds.outcome = FeedOutcome.Rejection.NO_FEED;
        try (RawClient client = api.client()) {
            assertThat(client.request("GET", KEY + "?wait=1ms").status()).isEqualTo(404);
            assertThat(client.request("GET", POLL).status()).isEqualTo(409);

            awaitUsed(PLAIN_BYTES);
        }
    }

    @Test
    void waitingRequestsLeaveRoomForOrdinaryOnes() {
        long others = fill(75);

        assertProblem(api.request("GET", KEY + "?wait=1ms"), 429, "overloaded", LIMIT);
        assertProblem(api.request("GET", POLL), 429, "overloaded", LIMIT);
        assertThat(api.request("GET", POLL, "Accept: text/event-stream").text()).contains(LIMIT);
        RawClient.Response ordinary = api.request("GET", KEY);
        assertThat(ordinary.status()).isEqualTo(404);
        assertThat(ordinary.header("Connection")).isNull();
        awaitUsed(others);
    }

    @Test
    void lockRequestWithoutRoomToWaitAcquiresOnlyAFreeLock() {
        fill(75);
        String body = "{\"owner\":\"a\",\"ttl\":\"1h\",\"wait\":\"1ms\"}";

        assertThat(api.send("POST", "/v1/locks/l", body).status()).isEqualTo(200);
        assertProblem(api.send("POST", "/v1/locks/l", body), 429, "overloaded", LIMIT);
        assertThat(api.send("POST", "/v1/locks/l", "{\"owner\":\"b\"}").status()).isEqualTo(409);
    }

    @Test
    void idleConnectionsLeaveRoomForConnectionsThatServeOneRequest() {
        long others = fill(80);
        try (RawClient silent = api.client();
                RawClient writer = api.client()) {
            RawClient.Response response = writer.request("PUT", KEY, new byte[900]);

            assertThat(response.status()).isEqualTo(204);
            assertThat(response.header("Connection")).isEqualTo("close");
            awaitUsed(others);
            silent.reset();
        }
    }

    @Test
    void excessConnectionIsRejectedButOpenOnesAndHealthProbesAreServed() {
        try (RawClient open = api.client()) {
            open.request("GET", KEY);
            long others = fill(90);

            assertProblem(api.request("GET", KEY), 429, "overloaded", LIMIT);
            assertThat(api.request("GET", "/health/live").status()).isEqualTo(200);
            assertThat(open.request("GET", KEY).status()).isEqualTo(404);
            awaitUsed(others + PLAIN_BYTES);
        }
    }

    @Test
    void oneAddressHasOnlyItsShare() {
        ClientLimits limits =
                new ClientLimits(
                        10_000,
                        10_000,
                        10_000,
                        16 << 20,
                        1,
                        1,
                        Duration.ofHours(1),
                        Duration.ofHours(1),
                        TrustedProxies.NONE);
        List<RawClient> idle = new ArrayList<>();
        try (ApiServer shared = new ApiServer(limits, ApiServer.OPEN_ACCESS);
                RawClient other = new RawClient(shared.port(), TestPorts.loopback(2))) {
            while (idle.size() < 16) {
                idle.add(shared.client());
                idle.getLast().request("GET", KEY);
            }

            assertProblem(
                    idle.getFirst().request("GET", KEY + "?wait=1ms"),
                    429,
                    "overloaded",
                    "address has reached its limit of connection bytes");
            assertThat(other.request("GET", KEY + "?wait=1ms").status()).isEqualTo(404);
        } finally {
            idle.forEach(RawClient::close);
        }
    }

    @Test
    void decoderKeepsNoLargeBufferAfterALongHeader() {
        HttpRequestDecoder decoder = new HttpRequestDecoder();
        EmbeddedChannel channel = new EmbeddedChannel(decoder);
        new HeaderMemoryLimiter(
                        channel,
                        new Quota("bytes", 1 << 20),
                        new Quota("pool", 1 << 20),
                        Duration.ofHours(1),
                        () -> {})
                .attach();
        String value = "x".repeat(8_000);

        for (String part : List.of("GET / HTTP/1.1\r\nX: " + value + "\r\nY", ": y\r\n\r\n")) {
            ByteBuf bytes = channel.alloc().buffer();
            bytes.writeCharSequence(part, StandardCharsets.US_ASCII);
            channel.writeInbound(bytes);
        }

        assertThat(channel.<HttpRequest>readInbound().headers().get("X")).isEqualTo(value);
        assertThat(VertxInternals.lineBuffer(decoder).capacity()).isLessThan(1_000);
        channel.finishAndReleaseAll();
    }
}
