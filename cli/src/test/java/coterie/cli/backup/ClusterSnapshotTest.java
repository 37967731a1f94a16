package coterie.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import coterie.cli.api.ApiClient;
import coterie.cli.backup.ClusterSnapshot.FailedAttemptException;
import coterie.http.admin.BackupRoutes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The command's side of the pause, against scripted members. */
class ClusterSnapshotTest {
    private static final long EPOCH = 7;

    private final List<HttpServer> servers = new ArrayList<>();
    private final SortedMap<String, ApiClient> members = new TreeMap<>();

    /** Requests are named by the member and the step, such as {@code "n1 pause"}. */
    private final List<String> requests = new CopyOnWriteArrayList<>();

    private final Map<String, Reply> replies = new ConcurrentHashMap<>();

    private volatile boolean cutsDownloads;

    private record Reply(int status, String body) {
        static final Reply CONFLICT = new Reply(409, "{}");

        static Reply of(String node, long epoch) {
            return new Reply(200, "{\"node\":\"%s\",\"epoch\":%s}".formatted(node, epoch));
        }
    }

    @BeforeEach
    void startMembers() throws IOException {
        for (String member : List.of("n1", "n2", "n3")) {
            HttpServer server =
                    HttpServer.create(
                            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
            server.createContext("/", exchange -> serve(member, exchange));
            server.start();
            servers.add(server);
            members.put(member, new ApiClient("http://127.0.0.1:" + server.getAddress().getPort()));
        }
    }

    private void serve(String member, HttpExchange exchange) throws IOException {
        String path = exchange.getRequestURI().getPath();
        String method = exchange.getRequestMethod();
        String request =
                member + " " + (method.equals("POST") ? path.replaceFirst(".*/", "") : method);
        requests.add(request);
        if (exchange.getRequestHeaders().containsKey(BackupRoutes.PREFER_HEADER)) {
            requests.add(request + " preferred");
        }
        if (request.endsWith("GET") && path.endsWith("/failure")) {
            request = member + " failure";
        } else if (request.endsWith("GET") && cutsDownloads) {
            exchange.getResponseHeaders().set(BackupRoutes.ID_HEADER, "id");
            exchange.getResponseHeaders().set("Coterie-Cluster", "c");
            exchange.sendResponseHeaders(200, 100);
            exchange.getResponseBody().write('P');
            exchange.getResponseBody().flush();
            throw new IOException("closes the connection");
        }
        Reply reply = replies.getOrDefault(request, Reply.of(member, EPOCH));
        exchange.getResponseHeaders().set("Coterie-Cluster", "c");
        exchange.sendResponseHeaders(reply.status(), 0);
        exchange.getResponseBody().write(reply.body().getBytes(UTF_8));
        exchange.close();
    }

    @AfterEach
    void stopMembers() {
        servers.forEach(server -> server.stop(0));
    }

    private void assertAttemptFails(String... messageParts) {
        try (ClusterSnapshot snapshot = new ClusterSnapshot(members, EPOCH, Map.of())) {
            assertThatThrownBy(snapshot::take)
                    .isInstanceOf(FailedAttemptException.class)
                    .hasMessageContainingAll(messageParts);
        }
        assertThat(requests).contains("n1 DELETE", "n2 DELETE", "n3 DELETE");
    }

    @Test
    void noMemberIsResumedUnlessAllHavePaused() {
        replies.put("n3 pause", Reply.CONFLICT);

        assertAttemptFails("n3");

        assertThat(requests).contains("n1 pause").noneMatch(request -> request.endsWith("resume"));
    }

    @Test
    void attemptFailsIfAMemberHasResumedByItself() {
        replies.put("n2 resume", Reply.CONFLICT);

        assertAttemptFails("n2");
    }

    @Test
    void noMemberIsPausedIfOneHasAnotherRing() {
        replies.put("n2 prepare", Reply.of("n2", EPOCH + 1));

        assertAttemptFails("n2", "epoch 8");

        assertThat(requests).noneMatch(request -> request.endsWith("pause"));
    }

    @Test
    void attemptFailsIfAnAddressLeadsToAnotherNode() {
        replies.put("n2 pause", Reply.of("n1", EPOCH));

        assertAttemptFails("expected n2", "n1 responded");
    }

    @Test
    void everyMemberLearnsOfThePreferenceAndIsAskedWhyItsDownloadEnded(@TempDir Path directory)
            throws FailedAttemptException {
        cutsDownloads = true;
        replies.put("n1 failure", new Reply(200, "{\"id\":\"id\",\"reason\":\"its cause\"}"));
        replies.put("n2 failure", new Reply(404, "{}"));
        replies.put("n3 failure", new Reply(503, "{}"));

        try (ClusterSnapshot snapshot =
                new ClusterSnapshot(members, EPOCH, Map.of(BackupRoutes.PREFER_HEADER, "true"))) {
            var _ = snapshot.take();
            assertThatThrownBy(() -> snapshot.download(directory))
                    .isInstanceOf(FailedAttemptException.class)
                    .hasMessageMatching(
                            "n1: .*its cause; n2: .*knows no cause.*; n3: .*now responds with http-503.*");
        }
        assertThat(requests)
                .contains("n1 prepare preferred", "n2 prepare preferred", "n3 prepare preferred");
    }

    @Test
    void brokenDownloadIsRetriedButAFullDiskIsNot(@TempDir Path directory) throws IOException {
        try (ClusterSnapshot snapshot = new ClusterSnapshot(members, EPOCH, Map.of())) {
            assertThatThrownBy(() -> snapshot.download(directory))
                    .isInstanceOf(FailedAttemptException.class)
                    .hasMessageContainingAll("n1", "not a complete backup");

            assumeTrue(Files.exists(Path.of("/dev/full")), "this system has no /dev/full");
            Path full = directory.resolve("n2.zip");
            Files.delete(full);
            Files.createSymbolicLink(full, Path.of("/dev/full"));

            assertThatThrownBy(() -> snapshot.download(directory))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("cannot write " + full);
        }
    }
}
