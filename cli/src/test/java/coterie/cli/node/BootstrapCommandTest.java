package coterie.cli.node;

import static coterie.cli.testkit.PartitionableCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.ring.await.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sets up a cluster as the production checklist describes. */
@Tag("ci")
class BootstrapCommandTest {

    @TempDir private Path directory;
    private final List<Integer> ports = NodeUnderTest.freePorts(3);
    private final String members =
            "--cluster=n0=127.0.0.1:%s,n1=127.0.0.1:%s".formatted(ports.get(0), ports.get(1));

    private Path config(int node) throws IOException {
        return Files.write(
                directory.resolve(node + ".yaml"),
                List.of(
                        "id: n" + node,
                        "data: " + directory.resolve("n" + node),
                        "http: 127.0.0.1:0",
                        "peer: 127.0.0.1:" + ports.get(node),
                        "upgrade.hold: true",
                        "connections.trusted-proxies: [127.0.0.1, '::1']"));
    }

    private CliResult bootstrap(Path config) {
        return CliResult.run("bootstrap", "--config=" + config, members, "--partitions=16");
    }

    private NodeUnderTest serve(int node) throws IOException {
        return NodeUnderTest.start(directory, "serve", "--config=" + config(node));
    }

    @Test
    void nodesStartOnlyAfterTheBootstrapStepAndHaveAllFeatures() throws IOException {
        try (NodeUnderTest empty = serve(0)) {
            assertThat(empty.exitStatus()).isEqualTo(1);
            assertThat(empty.stderr()).contains("is empty", "coterie bootstrap");
        }
        bootstrap(config(0)).assertSuccess();
        bootstrap(config(1)).assertSuccess();
        assertThat(bootstrap(config(1)).err()).contains("already belongs to the node n1");
        try (NodeUnderTest restarted = serve(0)) {
            // The only voter stores metadata before the other member has ever started.
            Await.until("the node leads", () -> restarted.stderr().contains("leader is n0"));
            restarted.kill();
        }

        try (NodeUnderTest first = serve(0);
                NodeUnderTest second = serve(1)) {
            assertThat(second.nextLine()).startsWith("ready ");
            ApiClient api = new ApiClient(first.nextLine().substring("ready ".length()));
            assertThat(api.status().partitions()).isEqualTo(16);
            await(
                    "the cluster has the latest version",
                    () -> api.getJson("/v1/cluster/upgrade").path("final").asBoolean());

            api.withHeader("X-Forwarded-For", "192.0.2.7").get("/v1/tokens").requireSuccess();
            await("the audit log names the client", () -> first.stderr().contains("192.0.2.7"));
        }
    }

    @Test
    void partitionsMustBeChosenAndMembersMustNotStayInTheFile() throws IOException {
        assertThat(CliResult.run("bootstrap", "--config=" + config(0), members).err())
                .contains("--partitions");
        Path withMembers =
                Files.writeString(config(0), "cluster: n0=127.0.0.1:1", StandardOpenOption.APPEND);
        assertThat(bootstrap(withMembers).err()).contains("replace 'cluster'", "0.yaml");
        assertThat(directory.resolve("n0")).doesNotExist();
    }

    @Test
    void aNodeThatJoinsEarlyDoesNotHoldTheNewClusterBack() throws IOException {
        bootstrap(config(0)).assertSuccess();
        bootstrap(config(1)).assertSuccess();
        try (NodeUnderTest first = serve(0)) {
            Await.until("the first node leads", () -> first.stderr().contains("leader is n0"));
            try (NodeUnderTest joiner =
                    NodeUnderTest.start(
                            directory,
                            "serve",
                            "--config=" + config(2),
                            "--standby",
                            "--join=127.0.0.1:" + ports.getFirst())) {
                Await.until(
                        "the joining node waits",
                        () -> joiner.stderr().contains("cannot join yet"));
                try (NodeUnderTest _ = serve(1)) {
                    assertThat(joiner.nextLine()).startsWith("ready ");
                    ApiClient api = new ApiClient(first.nextLine().substring("ready ".length()));
                    await(
                            "the cluster has the latest version",
                            () -> api.getJson("/v1/cluster/upgrade").path("final").asBoolean());
                }
            }
        }
    }
}
