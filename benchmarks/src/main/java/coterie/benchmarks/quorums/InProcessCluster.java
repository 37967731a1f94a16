package coterie.benchmarks.quorums;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import coterie.benchmarks.harness.TempDirectory;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.config.Settings;
import coterie.replication.api.KeyValueStore;
import coterie.ring.NodeId;
import coterie.server.HostContext;
import coterie.server.LocalCluster;
import coterie.server.Server;
import coterie.server.StartException;
import coterie.telemetry.Logging;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of real nodes in this process, with real sockets and with LMDB in a temporary
 * directory. Once it has started, its keys are loaded and the fault of its {@link ClusterSetup} is
 * in effect.
 */
final class InProcessCluster implements AutoCloseable {

    private static final int SHARED_CLUSTER_KEYS = 2048;
    private static final int ANY_PORT = 0;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final ObjectMapper JSON = new ObjectMapper();

    private static @Nullable InProcessCluster shared;

    static {
        // Suppress the log messages caused by killing the nodes one by one.
        Logging.setLevel("warn");
        Runtime.getRuntime().addShutdownHook(new Thread(InProcessCluster::closeShared));
    }

    private final ClusterSetup setup;
    private final TempDirectory directory;
    private final DelayScheduler scheduler = new DelayScheduler();
    private final NodeId lastNode;
    private final LatencyInjector latencyInjector;
    private final LocalCluster cluster;
    private final CostKeyspace keyspace;
    private volatile NodeCondition lastNodeCondition;

    private InProcessCluster(ClusterSetup setup, int keys, LinkObserver observer)
            throws StartException, IOException {
        this.setup = setup;
        this.directory = TempDirectory.create();
        this.keyspace = new CostKeyspace(keys);
        this.lastNode = new NodeId("n" + setup.nodes());
        this.lastNodeCondition = setup.lastNodeCondition();
        this.latencyInjector = new LatencyInjector(scheduler, observer);
        SettingSources sources =
                new SettingSources().flag(Setting.STORAGE_DURABILITY, setup.durability());
        int cores = Runtime.getRuntime().availableProcessors();
        HostContext host =
                new HostContext(cores, "benchmark", InProcessCluster::onInvariantViolation)
                        .with(latencyInjector);
        this.cluster =
                new LocalCluster(
                        setup.nodes(), ANY_PORT, directory.path(), Settings.from(sources), host);
    }

    /**
     * Starts a cluster and preloads its keys.
     *
     * @param quorumSizes the quorum sizes for which keys are loaded
     * @param keys the number of keys for each quorum size
     * @param observer notified of the messages between nodes
     */
    static InProcessCluster start(
            ClusterSetup setup, List<QuorumSize> quorumSizes, int keys, LinkObserver observer)
            throws StartException, InterruptedException, IOException {
        InProcessCluster started = new InProcessCluster(setup, keys, observer);
        try {
            started.start(quorumSizes);
            return started;
        } catch (StartException | InterruptedException | IOException | RuntimeException e) {
            started.close();
            throw e;
        }
    }

    private void start(List<QuorumSize> quorumSizes)
            throws StartException, InterruptedException, IOException {
        cluster.start();
        for (QuorumSize quorumSize : quorumSizes) {
            keyspace.load(entryNodes(), quorumSize);
        }
        if (setup.lastNodeCondition() == NodeCondition.DEAD) {
            cluster.kill(lastNode);
            awaitUnreachable(cluster, lastNode);
        }
        setNetwork(setup.linkLatency(), setup.lastNodeCondition());
    }

    /** Replaces the delays that the cluster started with. It neither kills nor starts a node. */
    void setNetwork(LatencyProfile links, NodeCondition condition) {
        lastNodeCondition = condition;
        latencyInjector.setDelays(links, condition == NodeCondition.SLOW ? lastNode : null);
    }

    /**
     * Returns the shared cluster, after replacing it if it has another setup. JMH creates new state
     * for each case, so cases can only share a cluster through a static field.
     *
     * @param settings the quorum settings for which a new cluster loads keys
     */
    static synchronized InProcessCluster shared(ClusterSetup setup, List<QuorumSetting> settings)
            throws StartException, InterruptedException, IOException {
        if (shared == null || !shared.setup.equals(setup)) {
            closeShared();
            List<QuorumSize> quorumSizes =
                    settings.stream()
                            .filter(setting -> setting.n() <= setup.nodes())
                            .flatMap(setting ->
                                    Stream.of(setting.readQuorum(), setting.writeQuorum()))
                            .distinct()
                            .toList();
            shared = start(setup, quorumSizes, SHARED_CLUSTER_KEYS, LinkObserver.NONE);
        }
        return shared;
    }

    static synchronized void closeShared() {
        if (shared != null) {
            shared.close();
            shared = null;
        }
    }

    private static void onInvariantViolation(Throwable violation) {
        System.getLogger(InProcessCluster.class.getName())
                .log(System.Logger.Level.ERROR, "an invariant is broken", violation);
        Runtime.getRuntime().halt(1);
    }

    /** Returns the nodes that clients send requests to: all except a dead or slow one. */
    List<Server> entryNodes() {
        List<Server> nodes = new ArrayList<>();
        for (NodeId id : cluster.nodes()) {
            Server server = cluster.runningServer(id);
            if (server != null
                    && (lastNodeCondition == NodeCondition.QUIET || !id.equals(lastNode))) {
                nodes.add(server);
            }
        }
        return List.copyOf(nodes);
    }

    /** Returns all running nodes, including a slow one. */
    List<Server> runningNodes() {
        return cluster.nodes().stream()
                .map(cluster::runningServer)
                .filter(Objects::nonNull)
                .toList();
    }

    /** Waits until every other node shows the dead one as unreachable. */
    private static void awaitUnreachable(LocalCluster cluster, NodeId dead)
            throws InterruptedException, IOException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        for (NodeId id : cluster.nodes()) {
            Server server = cluster.runningServer(id);
            while (server != null && isReachable(server, dead)) {
                if (System.nanoTime() - deadline > 0) {
                    throw new IOException(
                            "timed out waiting for " + dead + " to be marked unreachable");
                }
                Thread.sleep(50);
            }
        }
    }

    private static boolean isReachable(Server server, NodeId member) throws IOException {
        JsonNode clusterStatus;
        try (InputStream response = URI.create(server.url() + "/v1/cluster").toURL().openStream()) {
            clusterStatus = JSON.readTree(response);
        }
        for (JsonNode entry : clusterStatus.path("members")) {
            if (entry.path("id").asText().equals(member.value())) {
                return entry.path("reachable").asBoolean();
            }
        }
        throw new IOException(server.url() + " does not list the member " + member);
    }

    ClusterSetup setup() {
        return setup;
    }

    CostKeyspace keyspace() {
        return keyspace;
    }

    /** Returns a node's key-value API, or null if the node is not running. */
    @Nullable KeyValueStore storeOf(NodeId node) {
        Server server = cluster.runningServer(node);
        return server == null ? null : server.store();
    }

    /** Kills the nodes instead of shutting them down, because their data is discarded. */
    @Override
    public void close() {
        cluster.nodes().forEach(cluster::kill);
        scheduler.close();
        directory.close();
    }
}
