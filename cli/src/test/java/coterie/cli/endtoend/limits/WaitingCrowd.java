package coterie.cli.endtoend.limits;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.endtoend.limits.Crowd.Request;
import coterie.cli.endtoend.limits.Crowd.Response;
import coterie.ring.ports.TestPorts;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Holds as many watches, feed consumers, lock waiters and idle connections as a node admits. It
 * stays within the default limits on their number, so only their memory can stop it.
 */
final class WaitingCrowd implements AutoCloseable {
    private static final String LOCK_BODY = "{\"owner\":\"a\",\"ttl\":\"1h\",\"wait\":\"50s\"}";

    /** Acquires the lock that the crowd waits for. */
    static final Request LOCK_REQUEST =
            new Request("POST", "/v1/locks/awaited", Map.of(), LOCK_BODY.getBytes(UTF_8));

    private static final int MAX_WAITING = 9_900;
    private static final int IDLE_CONNECTIONS = 1_000;
    private static final int ADDRESSES = 4;
    private static final String LONG_KEY = "k".repeat(390);

    private final String url;
    private final List<Socket> sockets = new ArrayList<>();
    private int waitingCount;

    WaitingCrowd(String url) {
        this.url = url;
    }

    void fill() throws IOException, InterruptedException {
        Response probe = get("/v1/kv/b/absent?wait=1ms");
        for (; probe.status() == 404 && waitingCount < MAX_WAITING; waitingCount++) {
            connect(waitingRequest(waitingCount));
            if (waitingCount % 50 == 0) {
                probe = get("/v1/kv/b/absent?wait=1ms");
            }
        }
        assertThat(probe.error()).contains("the node has reached its limit of connection bytes");
        for (int i = 0; i < IDLE_CONNECTIONS; i++) {
            connect(head("GET /health/live", "Padding: " + "x".repeat(30_000) + "\r\n"));
            assertThat(get("/v1/kv/b/absent").status()).isEqualTo(404);
        }
    }

    private Response get(String target) throws InterruptedException {
        return Crowd.sendOnce(url, new Request("GET", target, Map.of(), new byte[0]));
    }

    /** Most are event streams, which stay for as long as the test takes. */
    private static String waitingRequest(int number) {
        return switch (number % 20) {
            case 0 ->
                    head("POST /v1/locks/awaited", "Content-Length: " + LOCK_BODY.length() + "\r\n")
                            + LOCK_BODY;
            case 1, 2, 3, 4 -> head("GET /v1/kv/w/" + LONG_KEY + number + "?wait=50s", "");
            case 5 -> head("GET /v1/strong/w/" + LONG_KEY + number + "?wait=50s", "");
            case 6, 7 -> head("GET /v1/changes/feed?since=now&prefix=absent&wait=50s", "");
            default ->
                    head(
                            "GET /v1/changes/feed?since=now&prefix=absent",
                            "Accept: text/event-stream\r\n");
        };
    }

    private static String head(String methodAndTarget, String headers) {
        return methodAndTarget + " HTTP/1.1\r\nHost: 127.0.0.1\r\n" + headers + "\r\n";
    }

    private void connect(String request) throws IOException {
        URI node = URI.create(url);
        Socket socket =
                new Socket(
                        node.getHost(),
                        node.getPort(),
                        TestPorts.loopback(20 + sockets.size() % ADDRESSES),
                        0);
        sockets.add(socket);
        try {
            socket.getOutputStream().write(request.getBytes(UTF_8));
        } catch (SocketException _) {
            // The node may close an excess connection at once.
        }
    }

    @Override
    public String toString() {
        return waitingCount + " waiting requests";
    }

    @Override
    public void close() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
