package coterie.cli.endtoend.features;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.client.Bucket;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.config.SettingSources;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Deletes, imports and exports in buckets with a low r, a low w or a changing n. */
@Tag("ci")
class TunedQuorumsEndToEndTest {

    private static final List<String> KEYS = IntStream.range(0, 20).mapToObj(i -> "k" + i).toList();
    private static final String TIMEOUT = "--timeout-ms=60000";
    private static final String PARTIAL = "Coterie-Partial";

    @TempDir private static Path directory;
    @AutoClose private static EmbeddedCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        cluster = new EmbeddedCluster(directory, 3, new SettingSources()).awaitClusterId();
        cluster.awaitSafe();
    }

    private static ApiClient api(int node) {
        return cluster.api(node).withHeader(ApiClient.TIMEOUT_HEADER, "60000");
    }

    private static void configure(String bucket, String property) {
        cluster.run(0, "bucket", bucket, property, TIMEOUT).assertSuccess();
    }

    private static void overwriteAll(String bucket, String value) {
        for (String key : KEYS) {
            api(0).request(
                            "PUT",
                            "/v1/kv/" + bucket + "/" + key,
                            Map.of("Coterie-Overwrite", "true", "Content-Type", "text/plain"),
                            value.getBytes(UTF_8))
                    .requireSuccess();
        }
    }

    private static String batchOfOne(String op, String bucket, String key) {
        String body =
                "{\"requests\":[{\"op\":\"%s\",\"bucket\":\"%s\",\"key\":\"%s\"}]}"
                        .formatted(op, bucket, key);
        return new String(
                api(0).withHeader("Content-Type", "application/json")
                        .request("POST", "/v1/batch", Map.of(), body.getBytes(UTF_8))
                        .requireSuccess()
                        .body(),
                UTF_8);
    }

    private static void awaitEndOfChange(String bucket) {
        await(
                "the change has ended",
                () -> api(0).get("/v1/buckets/" + bucket).header("Coterie-Earlier-N") == null);
        cluster.awaitSafe();
    }

    private static void killThirdNode() {
        cluster.kill(2);
        await("n3 is down", () -> !api(0).status().members().get(2).reachable());
    }

    private static void restartThirdNode() throws Exception {
        cluster.start(2);
        cluster.awaitSafe();
    }

    @Test
    void deletesThroughARestartedNodeTakeEffectDespiteALowR() throws Exception {
        configure("cheap", "--r=1");
        killThirdNode();
        overwriteAll("cheap", "old");
        cluster.start(2);

        for (String key : KEYS) {
            await(
                    "the delete is complete",
                    () -> {
                        ApiClient.ApiResponse response =
                                api(2).request("DELETE", "/v1/kv/cheap/" + key, Map.of(), null);
                        return response.status() == 204 && !response.isPartial();
                    });
        }

        cluster.awaitSafe();
        assertThat(cluster.run(0, "export", "cheap", TIMEOUT).assertSuccess()).isEmpty();
    }

    @Test
    void withALowWAndANodeDownWritesArePartialAndAnExportFails() throws Exception {
        configure("fast", "--w=1");
        killThirdNode();
        overwriteAll("fast", "old");
        Path file = Files.writeString(directory.resolve("fast.csv"), "id\nk3\nk4\n");

        assertThat(api(0).get("/v1/kv/fast/k0").isPartial()).isFalse();
        Map<String, String> overwrite = Map.of("Coterie-Overwrite", "true");
        assertThat(api(0).request("DELETE", "/v1/kv/fast/k6", overwrite, null).header(PARTIAL))
                .isEqualTo("true");
        assertThat(batchOfOne("delete", "fast", "k7")).contains("\"partial\":true");
        try (Coterie client = cluster.client()) {
            Bucket<String> fast = client.bucket("fast", Codec.TEXT, String::concat);
            assertThat(fast.delete("k0").join().isPartial()).isTrue();
        }
        for (CliResult result :
                List.of(
                        cluster.run(0, "delete", "fast", "k1", TIMEOUT),
                        cluster.run(0, "put", "fast", "k5", "new", "--overwrite", TIMEOUT),
                        cluster.run(0, "touch", "fast", "k2", "--ttl=1h", TIMEOUT),
                        cluster.run(0, "update", "fast", "map", "--clear=f", TIMEOUT),
                        cluster.run(0, "import", "fast", file, "--key-field=id", TIMEOUT))) {
            result.assertSuccess();
            assertThat(result.err()).containsOnlyOnce("too few replicas responded");
        }
        assertThat(cluster.run(0, "export", "fast").err()).contains("The export is incomplete");
        assertThat(cluster.run(0, "export", "fast", "--r=2", TIMEOUT).assertSuccess())
                .contains("k19");
        restartThirdNode();
    }

    /** Clients precede a delete by HEAD. */
    @Test
    void withTwoSloppyReplicasAndANodeDownOnlyDeletesArePartial() throws Exception {
        cluster.run(0, "bucket", "pairs", "--n=2", "--r=1", "--w=2", "--quorum=sloppy", TIMEOUT)
                .assertSuccess();
        awaitEndOfChange("pairs");
        overwriteAll("pairs", "old");
        killThirdNode();
        Map<String, String> overlap = Map.of(ApiClient.OVERLAP_HEADER, "true");
        List<String> paths = KEYS.stream().map(key -> "/v1/kv/pairs/" + key).toList();

        assertThat(paths.stream().map(path -> api(0).request("GET", path, overlap, null)))
                .allMatch(response -> response.status() == 200 && response.header(PARTIAL) == null);
        assertThat(cluster.run(0, "export", "pairs", TIMEOUT).assertSuccess().lines())
                .hasSameSizeAs(KEYS);
        for (String method : List.of("HEAD", "DELETE")) {
            assertThat(paths.stream().map(path -> api(0).request(method, path, overlap, null)))
                    .anyMatch(response -> response.header(PARTIAL) != null);
        }
        restartThirdNode();
        // Another test exports all buckets with a node down.
        configure("pairs", "--n=3");
        awaitEndOfChange("pairs");
    }

    @Test
    void changesOfNHideNoKeysAndEndByThemselves() throws Exception {
        configure("users", "--n=1");
        awaitEndOfChange("users");
        overwriteAll("users", "old");
        killThirdNode();
        configure("users", "--n=3");

        assertThat(KEYS.stream().map(key -> api(0).get("/v1/kv/users/" + key)))
                .anyMatch(read -> read.status() == 503)
                .allMatch(read -> read.status() == 200 || read.status() == 503);
        assertThat(cluster.run(0, "export", "users").err()).contains("The export is incomplete");
        assertThat(cluster.run(0, "export-all", directory.resolve("dump"), "--allow-missing").err())
                .contains("users)", "incomplete: ");
        assertThat(
                        cluster.run(0, "backup-all", directory.resolve("backup"), "--allow-missing")
                                .err())
                .contains("only the missing members", "users: ");

        cluster.start(2);
        awaitEndOfChange("users");
        configure("users", "--n=1");
        overwriteAll("users", "new");
        configure("users", "--n=3");
        awaitEndOfChange("users");
        killThirdNode();

        assertThat(cluster.run(0, "export", "users", TIMEOUT).assertSuccess().lines())
                .hasSameSizeAs(KEYS)
                .allMatch(line -> line.contains("\"new\"") && !line.contains("\"old\""));
        restartThirdNode();
    }
}
