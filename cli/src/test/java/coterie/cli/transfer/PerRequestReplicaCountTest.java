package coterie.cli.transfer;

import static coterie.cli.testkit.PartitionableCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.client.Request;
import coterie.client.Response;
import coterie.config.SettingSources;
import coterie.ring.await.Await;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the requests for many keys on keys that were written with their own N. */
@Tag("ci")
class PerRequestReplicaCountTest {

    private static final int NODES = 4;
    private static final int KEYS = 40;

    @TempDir private Path directory;

    private static ApiClient.ApiResponse send(
            ApiClient api, String method, String bucket, int key) {
        return api.request(
                method,
                "/v1/kv/" + bucket + "/k" + key,
                Map.of(
                        "Coterie-N",
                        Integer.toString(1 + key % NODES),
                        "Coterie-W",
                        "all",
                        "Coterie-R",
                        "all"),
                method.equals("PUT") ? new byte[1] : null);
    }

    @Test
    void commandsCoverEveryNOrNameTheMissingReplicas() throws Exception {
        try (EmbeddedCluster cluster =
                        new EmbeddedCluster(directory, NODES, new SettingSources())
                                .awaitClusterId();
                Coterie client =
                        Coterie.builder(cluster.url(0))
                                .timeout(Await.LIMIT)
                                .directRouting(false)
                                .build()) {
            cluster.awaitSafe();
            ApiClient api = cluster.api(0);
            for (String bucket : List.of("exported", "deleted", "degraded")) {
                for (int key = 0; key < KEYS; key++) {
                    send(api, "PUT", bucket, key).requireSuccess();
                }
            }

            assertThat(cluster.run(0, "keys", "exported").assertSuccess()).hasLineCount(KEYS);
            assertThat(cluster.run(0, "export", "exported").assertSuccess()).hasLineCount(KEYS);
            api.request(
                            "DELETE",
                            "/v1/kv/deleted?prefix=k",
                            Map.of("Coterie-Timeout-Ms", "60000"),
                            null)
                    .requireSuccess();
            for (int key = 0; key < KEYS; key++) {
                assertThat(send(api, "GET", "deleted", key).status()).isEqualTo(404);
            }

            cluster.kill(3);
            await("n4 is missed", () -> api.getJson("/v1/kv/degraded").has("missingReplicas"));
            CliResult keys = cluster.run(0, "keys", "degraded");
            CliResult export = cluster.run(0, "export", "degraded");
            assertThat(export.assertSuccess().lines())
                    .hasSameSizeAs(keys.assertSuccess().lines().toList());
            assertThat(List.of(keys.err(), export.err()))
                    .allSatisfy(text -> assertThat(text).contains("may be missing", "n4"));
            assertPartial(
                    client, Request.of("DELETE", "/v1/kv/deleted?prefix=k").with("Coterie-N", "1"));

            cluster.kill(2);
            assertThat(api.get("/v1/kv/degraded").status()).isEqualTo(503);
            assertPartial(
                    client, Request.of("GET", "/v1/kv/degraded").with("Coterie-Quorum", "sloppy"));
            assertThat(
                            client.with("Coterie-Quorum", "sloppy")
                                    .bucket("degraded", Codec.BYTES, (first, _) -> first)
                                    .keys("", null)
                                    .join()
                                    .isPartial())
                    .isTrue();
        }
    }

    private static void assertPartial(Coterie client, Request request) {
        Response response = client.send(request).join();
        assertThat(response.header("Coterie-Partial")).isEqualTo("true");
        assertThat(response.body()).asString(StandardCharsets.UTF_8).contains("\"partial\":true");
    }
}
