package coterie.cli.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.client.Coterie;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.ring.ClusterId;
import coterie.ring.await.Await;
import coterie.server.HostContext;
import coterie.server.directory.StartException;
import coterie.server.local.LocalCluster;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;

/**
 * Nodes that run in the test's JVM, and start much faster than those of a {@link
 * PartitionableCluster}.
 */
public final class EmbeddedCluster implements AutoCloseable {

    private final Queue<Throwable> fatalErrors = new ConcurrentLinkedQueue<>();
    private final LocalCluster cluster;

    public EmbeddedCluster(Path directory, int nodes, SettingSources sources)
            throws StartException, InterruptedException {
        this(directory, nodes, 1, sources);
    }

    public EmbeddedCluster(Path directory, int nodesPerRegion, int regions, SettingSources sources)
            throws StartException, InterruptedException {
        if (!sources.has(Setting.PARTITIONS)) {
            sources.flag(Setting.PARTITIONS, "8");
        }
        cluster =
                new LocalCluster(
                        nodesPerRegion,
                        regions,
                        NodeUnderTest.freePorts(nodesPerRegion * regions).getFirst(),
                        directory,
                        SmallReserve.settings(sources.flag(Setting.STORAGE_SHARDS, "2")),
                        new HostContext(1, "test", fatalErrors::add));
        cluster.start();
    }

    /**
     * Waits until every node has replaced the bootstrap id with the unique cluster id that is
     * assigned shortly after start-up.
     */
    public EmbeddedCluster awaitClusterId() {
        int partitions = api(0).getJson("/v1/cluster").path("partitions").intValue();
        String bootstrapId = ClusterId.of(cluster.nodes(), partitions).value();
        for (String url : cluster.urls()) {
            PartitionableCluster.await(
                    url + " knows the unique cluster id",
                    () -> !new ApiClient(url).clusterId().equals(bootstrapId));
        }
        return this;
    }

    public void awaitSafe() {
        PartitionableCluster.await(
                "the cluster is safe",
                () ->
                        api(0).getJson("/v1/cluster/safety")
                                .path("verdict")
                                .asString()
                                .equals("safe"));
    }

    public LocalCluster localCluster() {
        return cluster;
    }

    public String url(int node) {
        return cluster.urls().get(node);
    }

    public ApiClient api(int node) {
        return new ApiClient(url(node));
    }

    /** Uses the nodes in rotation, so that a test also covers those that forward its keys. */
    public Coterie client() {
        return Coterie.builder(cluster.urls().toArray(String[]::new))
                .timeout(Await.LIMIT)
                .attempts(12)
                .directRouting(false)
                .build();
    }

    /** Runs a command against a node. */
    public CliResult run(int node, Object... arguments) {
        return CliResult.run(
                Stream.concat(
                                Stream.of(arguments).map(Object::toString),
                                Stream.of("--url", url(node)))
                        .toArray(String[]::new));
    }

    public void kill(int node) {
        cluster.kill(cluster.nodes().get(node));
    }

    public void stop(int node) throws InterruptedException {
        cluster.stopNode(cluster.nodes().get(node));
    }

    public void start(int node) throws StartException, InterruptedException {
        cluster.start(cluster.nodes().get(node));
    }

    @Override
    public void close() {
        cluster.nodes().forEach(cluster::kill);
        assertThat(fatalErrors).isEmpty();
    }
}
