package coterie.cli.endtoend.cluster;

import static coterie.cli.testkit.PartitionableCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.config.Settings;
import coterie.ring.NodeId;
import coterie.server.HostContext;
import coterie.server.local.LocalCluster;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Runs ring change commands to completion on five nodes that use real sockets. */
@Tag("long")
@Tag("end-to-end")
class RingChangesEndToEndTest {

    private static final int KEYS = 50;

    @TempDir private Path directory;

    private static void readAll(ApiClient client) {
        Map<String, String> strict = Map.of("Coterie-R", "2", "Coterie-Quorum", "strict");
        for (int i = 0; i < KEYS; i++) {
            ApiClient.ApiResponse response = client.request("GET", "/v1/kv/b/k" + i, strict, null);
            assertThat(response.status()).as("k" + i).isEqualTo(200);
        }
    }

    @Test
    void valuesSurviveWeightChangeLeaveAndRemoval() throws Exception {
        HostContext host = new HostContext(1, "test", Throwable::printStackTrace);
        int port = NodeUnderTest.freePorts(5).getFirst();
        LocalCluster cluster = new LocalCluster(5, port, directory, Settings.defaults(), host);
        cluster.start();
        try {
            String url = cluster.urls().getFirst();
            ApiClient client = new ApiClient(url);
            byte[] value = "x".getBytes(StandardCharsets.UTF_8);
            for (int i = 0; i < KEYS; i++) {
                assertThat(client.request("PUT", "/v1/kv/b/k" + i, Map.of(), value).status())
                        .isEqualTo(204);
            }
            String[] waitOptions = {"--url", url, "--wait", "--timeout-ms", "60000"};
            run(waitOptions, "set", "n1", "--weight", "2");
            readAll(client);
            run(waitOptions, "leave", "n4");
            readAll(client);
            cluster.kill(new NodeId("n5"));
            await(
                    "n5 is reported as unreachable",
                    () -> !members(client).at("/3/reachable").asBoolean());
            run(waitOptions, "remove", "n5");
            readAll(client);
            assertThat(members(client)).hasSize(3);
            assertThat(members(client).at("/0/weight").asInt()).isEqualTo(2);
            CliResult belowReplicaCount = CliResult.run("leave", "n3", "--url", url);
            assertThat(belowReplicaCount.err())
                    .startsWith("conflict: ")
                    .contains("--allow-fewer-replicas");
        } finally {
            cluster.stop();
        }
    }

    private static JsonNode members(ApiClient client) {
        return ResponseJson.parse(client.get("/v1/cluster").requireSuccess().body()).get("members");
    }

    private static void run(String[] options, String... arguments) {
        String[] commandLine = new String[arguments.length + options.length];
        System.arraycopy(arguments, 0, commandLine, 0, arguments.length);
        System.arraycopy(options, 0, commandLine, arguments.length, options.length);
        CliResult result = CliResult.run(commandLine);
        assertThat(result.status()).as(result.err()).isZero();
        assertThat(result.err()).contains(": done, epoch ");
    }
}
