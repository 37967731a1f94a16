package coterie.cli.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import coterie.cli.testkit.SmallReserve;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.config.Settings;
import coterie.server.HostContext;
import coterie.server.local.LocalCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests start-up output, and the clean-up after a failed start. */
@Tag("ci")
class NodeStartupTest {

    private static final String URL_PATTERN = "http://127\\.0\\.0\\.1:[1-9][0-9]{3,4}";
    private static final String KEY = "/v1/kv/carts/ann";

    @TempDir private Path directory;

    @Test
    void nodePrintsItsEphemeralPort() {
        String peer = "127.0.0.1:" + NodeUnderTest.freePorts(1).getFirst();
        try (NodeUnderTest node =
                NodeUnderTest.start(
                        directory,
                        "serve",
                        "--id",
                        "n1",
                        "--cluster",
                        "n1=" + peer,
                        "--http",
                        "127.0.0.1:0",
                        "--data",
                        directory.resolve("data").toString())) {
            String ready = node.nextLine();
            assertThat(ready).matches("ready " + URL_PATTERN);
            String url = ready.substring("ready ".length());
            assertThat(CliResult.run("status", "--url", url).out())
                    .contains(" " + url.substring("http://".length()) + " ");
        }
    }

    @Test
    void devClusterPrintsItsChosenPorts() {
        try (NodeUnderTest cluster =
                NodeUnderTest.start(
                        directory,
                        "dev",
                        "--nodes",
                        "2",
                        "--http-port",
                        "0",
                        "--data",
                        directory.resolve("cluster").toString())) {
            String ready = cluster.nextLine();
            assertThat(ready).matches("ready " + URL_PATTERN + " " + URL_PATTERN);
            assertThat(CliResult.run("keys", "b", "--url", ready.split(" ", -1)[2]).status())
                    .isZero();
        }
    }

    private LocalCluster cluster() throws Exception {
        return cluster(NodeUnderTest.freePorts(1).getFirst());
    }

    private LocalCluster cluster(int port) throws Exception {
        return cluster(1, 1, port);
    }

    private LocalCluster cluster(int nodes, int regions, int port) throws Exception {
        HostContext host =
                new HostContext(
                        2,
                        "test",
                        error -> {
                            throw new IllegalStateException(error);
                        });
        Settings settings =
                SmallReserve.settings(new SettingSources().flag(Setting.PARTITIONS, "8"));
        return new LocalCluster(nodes, regions, port, directory, settings, host);
    }

    @Test
    void furtherNodesJoinTheClusterInTheDataDirectory() throws Exception {
        run(
                3,
                api ->
                        api.request("PUT", KEY, Map.of("Coterie-W", "all"), new byte[1])
                                .requireSuccess());

        run(4, api -> awaitActiveMembersAndKey(api, 4));
        run(4, api -> awaitActiveMembersAndKey(api, 4));
        run(3, api -> awaitActiveMembersAndKey(api, 4));
    }

    /** The node must not bootstrap a second cluster, of four members. */
    @ParameterizedTest
    @ValueSource(strings = {"n2", "n3"})
    void anInitialOrAddedNodeReturnsWithoutItsDirectory(String node) throws Exception {
        run(
                2,
                api ->
                        api.request("PUT", KEY, Map.of("Coterie-W", "all"), new byte[1])
                                .requireSuccess());
        run(4, api -> awaitActiveMembersAndKey(api, 4));
        Files.move(directory.resolve(node), directory.resolve("lost"));

        run(4, api -> awaitActiveMembersAndKey(api, 4));
    }

    @Test
    void anotherNodeCountThatWouldMoveMembersBetweenRegionsIsRejected() throws Exception {
        LocalCluster first = cluster(3, 2, NodeUnderTest.freePorts(6).getFirst());
        first.start();
        first.stop();

        assertThatThrownBy(() -> cluster(4, 2, 0))
                .hasMessageContainingAll("n4 belongs to the region east", "--nodes");
    }

    /** Starts the nodes on new ports, and passes a client of the last one. */
    private void run(int nodes, Consumer<ApiClient> use) throws Exception {
        LocalCluster cluster = cluster(nodes, 1, NodeUnderTest.freePorts(nodes).getFirst());
        cluster.start();
        try {
            use.accept(new ApiClient(cluster.urls().getLast()));
        } finally {
            cluster.stop();
        }
    }

    private static void awaitActiveMembersAndKey(ApiClient api, int members) {
        PartitionableCluster.await(
                members + " members are active",
                () ->
                        api.getJson("/v1/cluster")
                                        .required("members")
                                        .valueStream()
                                        .filter(member ->
                                                member.path("state").asString().equals("active"))
                                        .count()
                                == members);
        PartitionableCluster.await("the key is served", () -> api.get(KEY).status() == 200);
    }

    /** Lists this process's open files in the test directory. Empty on systems without /proc. */
    private List<Path> openFiles() throws IOException {
        Path descriptors = Path.of("/proc/self/fd");
        List<Path> open = new ArrayList<>();
        if (Files.isDirectory(descriptors)) {
            try (Stream<Path> links = Files.list(descriptors)) {
                for (Path link : links.filter(Files::isSymbolicLink).toList()) {
                    open.add(Files.readSymbolicLink(link));
                }
            } catch (NoSuchFileException closedMeanwhile) {
                return openFiles();
            }
        }
        Path realDirectory = directory.toRealPath();
        open.removeIf(file -> !file.startsWith(realDirectory));
        return open;
    }

    @Test
    void failedStartReleasesDataDirectory() throws Exception {
        LocalCluster first = cluster();
        first.start();
        first.stop();
        // The port is bound last, when all shards are open.
        int port = NodeUnderTest.freePorts(1).getFirst();
        try (ServerSocket taken = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(() -> cluster(port).start())
                    .hasMessageContaining(":" + taken.getLocalPort());
        }
        assertThat(openFiles()).isEmpty();

        LocalCluster restarted = cluster();
        restarted.start();
        assertThat(restarted.runningServer(restarted.nodes().getFirst())).isNotNull();
        restarted.stop();
    }
}
