package coterie.http.edge;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.PutRequest;
import coterie.http.ApiServer;
import coterie.http.RawClient;
import coterie.ring.Key;
import coterie.ring.await.Await;
import coterie.storage.version.Content;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How a connection handles pipelining clients and slow readers. */
class ConnectionsTest {

    private static final int PIPELINED_REQUESTS = 5_000;
    private static final long WRITE_STALL_MILLIS = 1_000;

    @AutoClose private final ApiServer api = new ApiServer(3);

    @Test
    @Tag("ci")
    void thousandsOfPipelinedRequestsAreAllServed() {
        String request = "GET /health/live HTTP/1.1\r\nHost: x\r\n\r\n";
        try (RawClient client = api.client()) {
            var _ = Thread.ofVirtual().start(() -> client.send(request.repeat(PIPELINED_REQUESTS)));
            for (int i = 0; i < PIPELINED_REQUESTS; i++) {
                assertThat(client.receive().status()).isEqualTo(200);
            }
        }
    }

    @Test
    void readAheadIsBoundedWhileResponseIsPending() throws IOException {
        api.store.dropsResponses = true;
        String target = "/v1/kv/b/" + "k".repeat(300);
        byte[] requests =
                ("GET " + target + " HTTP/1.1\r\nHost: x\r\n\r\n")
                        .repeat(3_000)
                        .getBytes(StandardCharsets.US_ASCII);
        InetSocketAddress address =
                new InetSocketAddress(InetAddress.getLoopbackAddress(), api.port());
        try (SocketChannel client = SocketChannel.open(address);
                Selector selector = Selector.open()) {
            client.configureBlocking(false);
            client.register(selector, SelectionKey.OP_WRITE);
            ByteBuffer buffer = ByteBuffer.wrap(requests);
            // Writes until the server stops reading and the socket buffers are full.
            while (api.bytesRead.sum() < 64L * HttpEdge.READ_AHEAD_BYTES
                    && selector.select(WRITE_STALL_MILLIS) > 0) {
                selector.selectedKeys().clear();
                client.write(buffer.hasRemaining() ? buffer : buffer.rewind());
            }
            Await.until("the server has read", () -> api.bytesRead.sum() > 0);
        }
        assertThat(api.bytesRead.sum()).isPositive().isLessThan(2L * HttpEdge.READ_AHEAD_BYTES);
    }

    /**
     * Only a completed write resets the idle timer, so a large response must take several writes.
     */
    @Test
    void largeResponseIsWrittenInChunks() {
        byte[] value = new byte[3 * HttpExchange.CHUNK_BYTES + 1];
        for (int i = 0; i < value.length; i++) {
            value[i] = (byte) ((i * 31) >>> 8);
        }
        api.store.put(
                new PutRequest(
                        Key.of("b", new byte[] {'k'}),
                        new Content("application/x", value),
                        null,
                        null,
                        null,
                        null,
                        TimeUnit.SECONDS.toNanos(5)),
                _ -> {});
        assertThat(api.request("GET", "/v1/kv/b/k").body()).isEqualTo(value);
        assertThat(api.largestWriteBytes.get()).isEqualTo(HttpExchange.CHUNK_BYTES);
    }
}
