package coterie.cli.recovery;

import static coterie.cli.testkit.PartitionableCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.Ended;
import coterie.cli.testkit.NodeUnderTest;
import coterie.config.Settings;
import coterie.ring.NodeId;
import coterie.server.HostContext;
import coterie.server.LocalCluster;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Five nodes over real sockets, of which three die permanently. */
@Timeout(180)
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
                        broken -> {
                            throw new IllegalStateException(broken);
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
        return ResponseJson.parse(client(node).get(path).successful().body());
    }

    private int setN(int node, int n, int millis) {
        byte[] body = ("{\"n\":" + n + "}").getBytes(StandardCharsets.UTF_8);
        Map<String, String> headers = Map.of("Coterie-Timeout-Ms", Integer.toString(millis));
        return client(node).request("PUT", BUCKET, headers, body).status();
    }

    private void awaitN(int node, int n) {
        await("n" + node + " knows of n=" + n, () -> document(node, BUCKET).path("n").asInt() == n);
    }

    /** Agrees on something, and has a value written to all; then three die. */
    private void loseThree() {
        assertThat(setN(1, 5, 60_000)).isEqualTo(200);
        byte[] value = "x".getBytes(StandardCharsets.UTF_8);
        Map<String, String> all = Map.of("Coterie-W", "5");
        assertThat(client(1).request("PUT", "/v1/kv/carts/k", all, value).status()).isEqualTo(204);
        for (int node = 1; node <= 5; node++) {
            awaitN(node, 5);
        }
        for (int node = 3; node <= 5; node++) {
            cluster.kill(id(node));
        }
    }

    @Test
    void theSurvivorsGoOnAndTheDeadThatComeBackFollow() throws Exception {
        loseThree();
        assertThat(setN(1, 4, 1_500)).isEqualTo(503);
        assertThat(client(2).request("GET", "/v1/kv/carts/k", Map.of("Coterie-R", "1"), null))
                .extracting(ApiClient.ApiResponse::status)
                .isEqualTo(200);
        String clusterId = document(1, "/v1/cluster").get("cluster").asText();

        assertThat(Ended.of("recover", "--data", data(1)).err()).contains("is in use");
        cluster.kill(id(1));
        cluster.kill(id(2));
        String file = directory.resolve("n2.agreement").toString();
        assertThat(Ended.of("recover", "--data", data(2), "--export", file).status()).isZero();
        Ended shown = Ended.of("recover", "--data", data(1), "--with", file);
        assertThat(shown.status()).as(shown.err()).isZero();
        assertThat(shown.out())
                .contains("majority of the voters n1 n2 n3 n4 n5 is missing", "given for n3 n4 n5")
                .contains("with n1 as the initial voters", "--confirm " + clusterId);
        assertThat(Ended.of("recover", "--data", data(1), "--with", file, "--confirm", "x").err())
                .contains("the cluster is " + clusterId, "nothing was changed");
        Ended done = Ended.of("recover", "--data", data(1), "--with", file, "--confirm", clusterId);
        assertThat(done.status()).as(done.err()).isZero();
        assertThat(directory.resolve("n1")).isDirectoryContaining("glob:**.before-2*");

        cluster.start(id(1));
        cluster.start(id(2));
        await("the survivors agree", () -> setN(2, 4, 2_000) == 200);
        awaitN(1, 4);
        assertThat(document(1, "/v1/cluster").get("epoch").asLong()).isGreaterThan(1_000_000);
        await(
                "n3 is known to be away",
                () -> !document(1, "/v1/cluster").at("/members/2/reachable").asBoolean());
        assertThat(Ended.of("remove", "n3", "--url", cluster.urls().getFirst()).status()).isZero();

        cluster.start(id(4));
        awaitN(4, 4);
        assertThat(document(4, "/v1/cluster").get("epoch").asLong()).isGreaterThan(1_000_000);
        assertThat(document(4, "/v1/cluster").at("/members/0/voter").asBoolean()).isTrue();
        assertThat(client(4).request("GET", "/v1/kv/carts/k", Map.of("Coterie-R", "1"), null))
                .extracting(ApiClient.ApiResponse::status)
                .isEqualTo(200);
    }

    @Test
    void whatDoesNotGoTogetherIsRejectedAndChangesNothing() throws Exception {
        loseThree();
        cluster.stop();
        String metadataLog = "coterie.agreement";
        byte[] before = Files.readAllBytes(Path.of(data(1), metadataLog));
        String file = directory.resolve("n2.agreement").toString();
        Ended.of("recover", "--data", data(2), "--export", file);

        rejected("is a majority", "--data", data(1), "--data", data(2), "--data", data(3));
        rejected("belongs to n2, and so does", "--data", data(2), "--with", file);
        rejected("there is no directory", "--data", data(9));
        rejected(
                "is not a data directory",
                "--data",
                Files.createDirectory(directory.resolve("e")) + "");
        rejected("there is no file", "--data", data(1), "--with", file + ".not");
        rejected("is not a file", "--data", data(1), "--with", data(2));
        byte[] bytes = Files.readAllBytes(Path.of(file));
        bytes[bytes.length - 1] ^= 1;
        Files.write(Path.of(file), bytes);
        rejected("is corrupt", "--data", data(1), "--with", file);
        Files.copy(Path.of(data(2), metadataLog), Path.of(file + "2"));
        rejected("was not written by recover --export", "--data", data(1), "--with", file + "2");
        assertThat(Ended.of("recover").status()).isEqualTo(2);
        assertThat(
                        Ended.of("recover", "--data", data(1), "--export", file, "--with", file)
                                .status())
                .isEqualTo(2);
        assertThat(Files.readAllBytes(Path.of(data(1), metadataLog))).isEqualTo(before);
    }

    private static void rejected(String why, String... arguments) {
        String[] all = new String[arguments.length + 1];
        all[0] = "recover";
        System.arraycopy(arguments, 0, all, 1, arguments.length);
        Ended ended = Ended.of(all);
        assertThat(ended.status()).as(ended.out()).isEqualTo(1);
        assertThat(ended.err()).startsWith("coterie: ").contains(why);
    }
}
