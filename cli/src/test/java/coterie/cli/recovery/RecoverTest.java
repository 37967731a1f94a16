package coterie.cli.recovery;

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
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests {@code recover} on a cluster that loses three of its five voters. */
@Tag("ci")
class RecoverTest {

    private static final String BUCKET = "/v1/buckets/carts";

    @TempDir private Path directory;

    private LocalCluster cluster;

    @BeforeEach
    void start() throws Exception {
        HostContext host =
                new HostContext(
                        1,
                        "test",
                        error -> {
                            throw new IllegalStateException(error);
                        });
        int port = NodeUnderTest.freePorts(5).getFirst();
        cluster = new LocalCluster(5, port, directory, Settings.defaults(), host);
        cluster.start();
    }

    @AfterEach
    void stop() throws Exception {
        cluster.stop();
    }

    private static NodeId id(int node) {
        return new NodeId("n" + node);
    }

    private String data(int node) {
        return directory.resolve("n" + node).toString();
    }

    private ApiClient client(int node) {
        return new ApiClient(cluster.urls().get(node - 1));
    }

    private JsonNode document(int node, String path) {
        return ResponseJson.parse(client(node).get(path).requireSuccess().body());
    }

    private int setReplicaCount(int node, int n, int timeoutMillis) {
        byte[] body = ("{\"n\":" + n + "}").getBytes(StandardCharsets.UTF_8);
        Map<String, String> headers = Map.of("Coterie-Timeout-Ms", Integer.toString(timeoutMillis));
        return client(node).request("PUT", BUCKET, headers, body).status();
    }

    private void awaitReplicaCount(int node, int n) {
        await("n" + node + " knows of n=" + n, () -> document(node, BUCKET).path("n").asInt() == n);
    }

    /** Changes the metadata and writes a value to all replicas before killing three nodes. */
    private void writeThenKillMajority() {
        assertThat(setReplicaCount(1, 5, 60_000)).isEqualTo(200);
        byte[] value = "x".getBytes(StandardCharsets.UTF_8);
        Map<String, String> writeToAll = Map.of("Coterie-W", "5");
        assertThat(client(1).request("PUT", "/v1/kv/carts/k", writeToAll, value).status())
                .isEqualTo(204);
        for (int node = 1; node <= 5; node++) {
            awaitReplicaCount(node, 5);
        }
        for (int node = 3; node <= 5; node++) {
            cluster.kill(id(node));
        }
    }

    @Test
    void survivorsResumeAndReturningNodesAdoptNewGeneration() throws Exception {
        writeThenKillMajority();
        assertThat(setReplicaCount(1, 4, 1_500)).isEqualTo(503);
        assertThat(client(2).request("GET", "/v1/kv/carts/k", Map.of("Coterie-R", "1"), null))
                .extracting(ApiClient.ApiResponse::status)
                .isEqualTo(200);
        String clusterId = document(1, "/v1/cluster").get("cluster").asString();

        assertThat(CliResult.run("recover", "--data", data(1)).err()).contains("is in use");
        cluster.kill(id(1));
        cluster.kill(id(2));
        String file = directory.resolve("n2.agreement").toString();
        assertThat(CliResult.run("recover", "--data", data(2), "--export", file).status()).isZero();
        CliResult preview = CliResult.run("recover", "--data", data(1), "--with", file);
        assertThat(preview.status()).as(preview.err()).isZero();
        assertThat(preview.out())
                .contains("majority of the voters n1 n2 n3 n4 n5 is missing", "given for n3 n4 n5")
                .contains("with n1 as the initial voters", "--confirm " + clusterId);
        assertThat(
                        CliResult.run(
                                        "recover",
                                        "--data",
                                        data(1),
                                        "--with",
                                        file,
                                        "--confirm",
                                        "x")
                                .err())
                .contains("the cluster is " + clusterId, "nothing was changed");
        CliResult confirmed =
                CliResult.run("recover", "--data", data(1), "--with", file, "--confirm", clusterId);
        assertThat(confirmed.status()).as(confirmed.err()).isZero();
        assertThat(directory.resolve("n1")).isDirectoryContaining("glob:**.before-2*");

        cluster.start(id(1));
        cluster.start(id(2));
        await("the survivors can change the metadata", () -> setReplicaCount(2, 4, 2_000) == 200);
        awaitReplicaCount(1, 4);
        assertThat(document(1, "/v1/cluster").get("epoch").asLong()).isGreaterThan(1_000_000);
        await(
                "n3 is reported as unreachable",
                () -> !document(1, "/v1/cluster").at("/members/2/reachable").asBoolean());
        CliResult.run("remove", "n3", "--allow-blocked", "--url", cluster.urls().getFirst())
                .assertSuccess();

        cluster.start(id(4));
        awaitReplicaCount(4, 4);
        assertThat(document(4, "/v1/cluster").get("epoch").asLong()).isGreaterThan(1_000_000);
        assertThat(document(4, "/v1/cluster").at("/members/0/voter").asBoolean()).isTrue();
        assertThat(client(4).request("GET", "/v1/kv/carts/k", Map.of("Coterie-R", "1"), null))
                .extracting(ApiClient.ApiResponse::status)
                .isEqualTo(200);
    }

    @Test
    void invalidRecoveryInputIsRejectedAndChangesNothing() throws Exception {
        writeThenKillMajority();
        cluster.stop();
        String metadataLog = "coterie.agreement";
        byte[] before = Files.readAllBytes(Path.of(data(1), metadataLog));
        String file = directory.resolve("n2.agreement").toString();
        CliResult.run("recover", "--data", data(2), "--export", file);

        assertRejected("is a majority", "--data", data(1), "--data", data(2), "--data", data(3));
        assertRejected("belongs to n2, and so does", "--data", data(2), "--with", file);
        assertRejected("there is no directory", "--data", data(9));
        assertRejected(
                "is not a data directory",
                "--data",
                Files.createDirectory(directory.resolve("e")) + "");
        assertRejected("there is no file", "--data", data(1), "--with", file + ".not");
        assertRejected("is not a file", "--data", data(1), "--with", data(2));
        byte[] bytes = Files.readAllBytes(Path.of(file));
        bytes[bytes.length - 1] ^= 1;
        Files.write(Path.of(file), bytes);
        assertRejected("is corrupt", "--data", data(1), "--with", file);
        Files.copy(Path.of(data(2), metadataLog), Path.of(file + "2"));
        assertRejected(
                "was not written by recover --export", "--data", data(1), "--with", file + "2");
        assertThat(CliResult.run("recover").status()).isEqualTo(2);
        assertThat(
                        CliResult.run(
                                        "recover",
                                        "--data",
                                        data(1),
                                        "--export",
                                        file,
                                        "--with",
                                        file)
                                .status())
                .isEqualTo(2);
        assertThat(Files.readAllBytes(Path.of(data(1), metadataLog))).isEqualTo(before);
    }

    private static void assertRejected(String reason, String... arguments) {
        String[] commandLine = new String[arguments.length + 1];
        commandLine[0] = "recover";
        System.arraycopy(arguments, 0, commandLine, 1, arguments.length);
        CliResult result = CliResult.run(commandLine);
        assertThat(result.status()).as(result.out()).isEqualTo(1);
        assertThat(result.err()).startsWith("coterie: ").contains(reason);
    }
}
