package coterie.cli.endtoend.features;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.client.Bucket;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.config.SettingSources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Overwrites, and the signs of piling siblings, through HTTP, the commands and the Java client. */
@Tag("ci")
class OverwriteEndToEndTest {

    @TempDir private static Path directory;
    @AutoClose private static EmbeddedCluster cluster;
    @AutoClose private static Coterie client;

    @BeforeAll
    static void start() throws Exception {
        cluster = new EmbeddedCluster(directory, 4, new SettingSources());
        cluster.awaitSafe();
        client = cluster.client();
    }

    private static ApiClient.ApiResponse put(
            int node, String path, String body, Map<String, String> headers) {
        return cluster.api(node).request("PUT", path, headers, body.getBytes(UTF_8));
    }

    private static Bucket<String> bucket(String name) {
        return client.bucket(name, Codec.TEXT, String::concat);
    }

    @Test
    void siblingsAreCountedUntilTheLimitNamesTheWayOut() {
        for (int count = 1; count <= 100; count++) {
            assertThat(
                            put(1 + count % 3, "/v1/kv/pile/k", "v", Map.of("Coterie-W", "all"))
                                    .header("Coterie-Siblings"))
                    .isEqualTo(Integer.toString(count));
        }
        assertThat(put(1, "/v1/kv/pile/k", "v", Map.of()).body())
                .asString(UTF_8)
                .contains("too-many-siblings", "Coterie-Overwrite");
        assertThat(cluster.api(1).get("/metrics").body())
                .asString(UTF_8)
                .contains("coterie_http_many_siblings_total 30");
        assertThat(put(1, "/v1/kv/pile/k", "v", Map.of("Coterie-Overwrite", "yes")).status())
                .isEqualTo(400);

        cluster.run(1, "put", "pile", "k", "new", "--overwrite");

        assertThat(bucket("pile").get("k").join().value()).contains("new");
    }

    @Test
    void clientOverwritesAndDeletesAloneAndInBatches() {
        Bucket<String> notes = bucket("notes");
        List.of("a", "b", "c", "d").forEach(key -> notes.add(key, "old").join());

        notes.overwrite("a", "1").join();
        notes.delete("b").join();
        client.batch().overwrite(notes, "c", "3").delete(notes, "d").sendOrFail().join();

        assertThat(
                        Stream.of("a", "b", "c", "d")
                                .map(key -> notes.get(key).join().value().orElse("-")))
                .containsExactly("1", "-", "3", "-");
    }

    @Test
    void bucketsDefaultAppliesToPlainPutsButNotToAddsOrImports() throws IOException {
        put(1, "/v1/buckets/latest", "{\"overwrite\":true}", Map.of()).requireSuccess();
        Bucket<String> latest = bucket("latest");
        put(2, "/v1/kv/latest/k", "old", Map.of());
        put(3, "/v1/kv/latest/k", "a", Map.of());
        assertThat(latest.get("k").join().value()).contains("a");

        latest.add("k", "b").join();
        client.batch().add(latest, "k", "c").sendOrFail().join();
        cluster.run(1, "put", "latest", "k", "d", "--no-overwrite");
        assertThat(latest.get("k").join().value().orElseThrow()).hasSize(4);

        Path export =
                Files.writeString(
                        directory.resolve("export.ndjson"),
                        cluster.run(1, "export", "latest").out());
        put(1, "/v1/buckets/copy", "{\"overwrite\":true}", Map.of()).requireSuccess();
        cluster.run(1, "import", "copy", export);
        assertThat(bucket("copy").get("k").join().value().orElseThrow()).hasSize(4);
    }
}
