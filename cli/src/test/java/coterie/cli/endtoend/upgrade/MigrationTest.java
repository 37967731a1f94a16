package coterie.cli.endtoend.upgrade;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.PartitionableCluster;
import coterie.cluster.metadata.ClusterVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Upgrades a stopped cluster of 0.6.0 as its operator would, and kills it after each step. */
@Tag("ci")
class MigrationTest {
    @TempDir private Path dir;
    private PartitionableCluster cluster;
    private String token;

    @BeforeEach
    void unpack() throws IOException {
        ReleasedArchive.unpack("0.6.0", dir);
        token = new RecordedResponses(dir, List.of()).adminToken();
        Files.writeString(dir.resolve("token"), token);
        cluster = new PartitionableCluster(dir.resolve("data"), 3, "--upgrade.hold");
        cluster.bypassProxies();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void aHeldClusterWaitsAndThenMigratesWithoutAnAbsentMember() throws IOException {
        List<String> labels = List.of(label(0), label(1));
        cluster.launch(0);
        cluster.launch(1);
        // Unpacked directories are copies, which n3 would have to confirm.
        for (int node : List.of(0, 1)) {
            String id = PartitionableCluster.id(node);
            cluster.awaitNotReady(node, "run 'coterie trust " + id + "'");
            run(node, "trust", id).assertSuccess();
        }

        awaitLeaderWhileWaiting(0);
        awaitLeaderWhileWaiting(1);
        assertThat(admin(0).request("PUT", "/v1/kv/b/k", Map.of(), new byte[1]).body())
                .asString(UTF_8)
                .contains("not-ready", "version is 0.6", "cannot reach [n3]", "--finalize");
        CliResult status = run(0, "status");
        assertThat(status.out() + status.err())
                .contains("serves only from 0.10")
                .contains("health: unknown")
                .doesNotContain("Restart them");
        assertThat(
                        cluster.client(0)
                                .request("POST", "/v1/cluster/upgrade", Map.of(), new byte[0])
                                .status())
                .isEqualTo(401);
        cluster.kill(0);
        cluster.kill(1);
        assertThat(List.of(label(0), label(1))).isEqualTo(labels);

        // A node raises its label before it saves the log, and may crash in between.
        raiseLabel(1, ClusterVersion.PREVIOUS.directoryFormat());
        cluster.launch(0);
        cluster.launch(1);
        awaitLeaderWhileWaiting(1);
        CliResult withoutN3 = run(1, "upgrade", "--finalize");
        cluster.awaitNotReady(1, "It needs [n3]");
        assertThat(admin(1).get("/v1/kv/b/k").status()).isEqualTo(503);
        cluster.kill(0);
        cluster.kill(1);
        assertThat(withoutN3.status()).isEqualTo(1);
        assertThat(withoutN3.err()).contains("now has version 0.10", "[n3]");

        cluster.startAll();
        assertThat(admin(2).getJson("/v1/cluster/upgrade").required("clusterVersion").asString())
                .isEqualTo("0.10");
        await("the upgrade is final", () -> run(2, "upgrade", "--finalize").status() == 0);
        assertAllData();
    }

    @Test
    void oneCommandMakesTheUpgradeFinalIfAllMembersRun() throws IOException {
        IntStream.range(0, 3).forEach(cluster::launch);
        awaitLeaderWhileWaiting(0);
        await(
                "all members are connected",
                () -> admin(0).getJson("/v1/cluster/upgrade").required("waitingFor").isEmpty());

        assertThat(run(0, "upgrade", "--finalize").assertSuccess()).contains("to 0.11 is final");
        assertAllData();
    }

    /** A leader would have raised the version at once, if the hold did not keep it from that. */
    private void awaitLeaderWhileWaiting(int node) {
        cluster.awaitNotReady(node, "serves only from 0.10");
        await("the node has a leader", () -> admin(node).status().leader() != null);
        cluster.awaitNotReady(node, "serves only from 0.10");
    }

    private void assertAllData() throws IOException {
        RecordedResponses responses =
                new RecordedResponses(dir, IntStream.range(0, 3).mapToObj(cluster::url).toList());
        responses.useAdminToken();
        responses.awaitSafe();
        responses.assertSectionsMatch("copied", "always", "after the backups", "tokens");
        responses.assertNoCorruption();
    }

    private String label(int node) throws IOException {
        return Files.readString(cluster.dataDirectory(node).resolve("coterie.folder"));
    }

    private void raiseLabel(int node, int format) throws IOException {
        String lines =
                label(node)
                        .replaceFirst("format \\d+", "format " + format)
                        .replaceFirst("checksum .*\n", "");
        CRC32C checksum = new CRC32C();
        checksum.update(lines.getBytes(UTF_8));
        Files.writeString(
                cluster.dataDirectory(node).resolve("coterie.folder"),
                lines + "checksum " + HexFormat.of().toHexDigits((int) checksum.getValue()) + "\n");
    }

    private ApiClient admin(int node) {
        return cluster.client(node).withHeader("Authorization", "Bearer " + token);
    }

    private CliResult run(int node, String... command) {
        return CliResult.run(
                Stream.concat(
                                Stream.of(command),
                                Stream.of(
                                        "--url=" + cluster.url(node),
                                        "--token-file=" + dir.resolve("token")))
                        .toArray(String[]::new));
    }
}
