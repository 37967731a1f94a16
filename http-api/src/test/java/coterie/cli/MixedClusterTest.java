package coterie.cli;

import static coterie.cli.ProcessCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes of the first release and of today in one cluster, as while it is upgraded. */
class MixedClusterTest {

    private static final String FIRST_RELEASE = "5c7f553";
    private static final Path ROOT =
            Path.of(Objects.requireNonNull(System.getProperty("coterie.root")));
    private static final long BUILD_MINUTES = 15;

    private final HttpClient http = HttpClient.newHttpClient();
    private final SortedMap<String, String> written = new TreeMap<>();

    @TempDir private Path folder;

    @Test
    @Tag("long")
    void serveTogetherAndAreReplacedOneByOne() throws Exception {
        String released = buildFirstRelease();
        try (ProcessCluster cluster = new ProcessCluster(folder, 3, 4)) {
            cluster.runs(0, released);
            cluster.runs(1, released);
            cluster.startAll();
            writeThroughAll(cluster, "together", 0, 1, 2);
            assertThat(cluster.client(2).get("/v1/strong/b/k").body())
                    .asString(StandardCharsets.UTF_8)
                    .contains("not-ready", "every member");
            assertAllIsReadFromAll(cluster, 0, 1, 2);

            assertThat(cluster.join(3, 0).line()).startsWith("ready ");
            await("n4 is active", () -> activeMembers(cluster, 2) == 4);
            writeThroughAll(cluster, "joined", 0, 1, 2, 3);

            for (int node : List.of(0, 1)) {
                NodeUnderTest old = Objects.requireNonNull(cluster.process(node));
                old.terminate();
                assertThat(old.exitStatus()).isZero();
                cluster.runs(node, null);
                cluster.start(node);
                writeThroughAll(cluster, "upgraded n" + (node + 1), 0, 1, 2, 3);
            }
            assertAllIsReadFromAll(cluster, 0, 1, 2, 3);
            await(
                    "there are strong keys",
                    () -> cluster.client(2).get("/v1/strong/b/k").status() == 404);
        }
    }

    /** From the project's history; the launcher of then builds itself. */
    private String buildFirstRelease() throws IOException, InterruptedException {
        Path clone = folder.resolve("released");
        assumeTrue(
                run(ROOT, "git", "cat-file", "-e", FIRST_RELEASE + "^{commit}"),
                "this clone has no history");
        assertThat(run(ROOT, "git", "clone", "-q", "--shared", ".", clone.toString())).isTrue();
        assertThat(run(clone, "git", "checkout", "-q", FIRST_RELEASE)).isTrue();
        assertThat(run(clone, "./coterie", "--version")).isTrue();
        return clone.resolve("benchmarks/target/launcher/lib") + "/*";
    }

    private static boolean run(Path where, String... command)
            throws IOException, InterruptedException {
        Process process =
                new ProcessBuilder(command)
                        .directory(where.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .start();
        return process.waitFor(BUILD_MINUTES, TimeUnit.MINUTES) && process.exitValue() == 0;
    }

    private static int activeMembers(ProcessCluster cluster, int node) {
        int active = 0;
        for (JsonNode member : cluster.document(node, "/v1/cluster").path("members")) {
            active += member.path("state").asText().equals("active") ? 1 : 0;
        }
        return active;
    }

    /** Each node coordinates some writes that all replicas must acknowledge. */
    private void writeThroughAll(ProcessCluster cluster, String value, int... nodes) {
        for (int node : nodes) {
            for (int i = 0; i < 20; i++) {
                UnaryOperator<HttpRequest.Builder> put =
                        request -> request.PUT(HttpRequest.BodyPublishers.ofString(value));
                String key = value.replace(' ', '-') + "-" + node + "-" + i;
                await(key + " is written", () -> send(cluster, node, key, put).statusCode() < 300);
                written.put(key, value);
            }
        }
    }

    private void assertAllIsReadFromAll(ProcessCluster cluster, int... nodes) {
        for (int node : nodes) {
            written.forEach((key, value) -> {
                HttpResponse<String> read = send(cluster, node, key, HttpRequest.Builder::GET);
                assertThat(read.statusCode()).as("%s from n%d", key, node + 1).isEqualTo(200);
                assertThat(read.body()).isEqualTo(value);
            });
        }
    }

    private HttpResponse<String> send(
            ProcessCluster cluster,
            int node,
            String key,
            UnaryOperator<HttpRequest.Builder> method) {
        URI uri = URI.create(cluster.url(node) + "/v1/kv/mixed/" + key);
        HttpRequest.Builder request =
                HttpRequest.newBuilder(uri)
                        .header("Content-Type", "text/plain")
                        .header("Coterie-R", "quorum")
                        .header("Coterie-W", "all");
        try {
            return http.send(method.apply(request).build(), HttpResponse.BodyHandlers.ofString());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
