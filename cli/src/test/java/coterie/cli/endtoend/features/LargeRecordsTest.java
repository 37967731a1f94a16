package coterie.cli.endtoend.features;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import coterie.ring.await.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests concurrent reads whose responses add up to several times a node's heap. */
@Tag("ci")
class LargeRecordsTest {

    private static final String PATH = "/v1/kv/b/k";
    private static final int SIBLINGS = 6;
    private static final int READERS = 150;
    private static final String STATUS_LINE = "HTTP/1.1 300";

    @TempDir private Path directory;

    @Test
    void nodeRejectsReadsWith429WhenRecordsExceedItsMemory() throws IOException {
        try (PartitionableCluster cluster = new PartitionableCluster(directory, 2).startAll()) {
            ApiClient client = cluster.client(0);
            PartitionableCluster.await("n1 reaches n2", () -> cluster.considersReachable(0, 1));
            for (int i = 0; i < SIBLINGS; i++) {
                var _ = client.request("PUT", PATH, Map.of(), new byte[1 << 20]).requireSuccess();
            }

            for (int r = 1; r <= 2; r++) {
                assertThat(readConcurrently(cluster, r))
                        .as("R = %d", r)
                        .containsOnly("HTTP/1.1 300", "HTTP/1.1 429");
                PartitionableCluster.await(
                        "n1 serves the key again", () -> client.get(PATH).status() == 300);
            }
        }
    }

    /** Pauses the node while the requests are sent, so that it receives them all at once. */
    private static List<String> readConcurrently(PartitionableCluster cluster, int r)
            throws IOException {
        NodeUnderTest node = Objects.requireNonNull(cluster.process(0));
        int port = URI.create(cluster.url(0)).getPort();
        String request = "GET " + PATH + " HTTP/1.1\r\nHost: n1\r\nCoterie-R: " + r + "\r\n\r\n";
        List<Socket> readers = new ArrayList<>();
        try {
            while (readers.size() < READERS) {
                readers.add(new Socket(InetAddress.getLoopbackAddress(), port));
            }
            node.pause();
            for (Socket reader : readers) {
                reader.getOutputStream().write(request.getBytes(US_ASCII));
            }
            node.resume();
            List<String> statuses = new ArrayList<>();
            for (Socket reader : readers) {
                reader.setSoTimeout(Await.LIMIT_MILLIS);
                byte[] status = reader.getInputStream().readNBytes(STATUS_LINE.length());
                statuses.add(new String(status, US_ASCII));
            }
            return statuses;
        } finally {
            for (Socket reader : readers) {
                reader.close();
            }
        }
    }
}
