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

    private static final int SHARED_KEYS = 2048;
    private static final int ANY_PORT = 0;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final ObjectMapper JSON = new ObjectMapper();

    private static @Nullable InProcessCluster shared;

    static {
        // Clusters are killed here, one node after the other, and nobody wants to read of it.
        Logging.level("warn");
        Runtime.getRuntime().addShutdownHook(new Thread(InProcessCluster::closeShared));
    }

    private final ClusterSetup shape;
    private final TempDirectory directory;
    private final DelayScheduler line = new DelayScheduler();
    private final NodeId last;
    private final DelayedWires wires;
    private final LocalCluster cluster;
    private final CostKeyspace keyspace;

    private InProcessCluster(ClusterSetup shape, int keys, LinkObserver crossings)
            throws StartException, IOException {
        this.shape = shape;
        this.directory = TempDirectory.create();
        this.keyspace = new CostKeyspace(keys);
        this.last = new NodeId("n" + shape.nodes());
        this.wires =
                new DelayedWires(
                        shape.links(),
                        shape.fault() == NodeCondition.SLOW ? last : null,
                        line,
                        crossings);
        SettingSources sources =
                new SettingSources().flag(Setting.STORAGE_DURABILITY, shape.durability());
        int cores = Runtime.getRuntime().availableProcessors();
        HostContext host =
                new HostContext(cores, "benchmark", InProcessCluster::broken).with(wires);
        this.cluster =
                new LocalCluster(
                        shape.nodes(), ANY_PORT, directory.path(), Settings.from(sources), host);
    }

    /**
     * Starts one.
     *
     * @param needs for which keys are loaded
     * @param keys how many for each of them
     * @param crossings told of what the nodes say to each other
     */
    static InProcessCluster start(
            ClusterSetup shape, List<QuorumSize> needs, int keys, LinkObserver crossings)
            throws StartException, InterruptedException, IOException {
        InProcessCluster started = new InProcessCluster(shape, keys, crossings);
        try {
            started.start(needs);
            return started;
        } catch (StartException | InterruptedException | IOException | RuntimeException e) {
            started.close();
            throw e;
        }
    }

    private void start(List<QuorumSize> needs)
            throws StartException, InterruptedException, IOException {
        cluster.start();
        for (QuorumSize need : needs) {
            keyspace.load(entries(), need);
        }
        if (shape.fault() == NodeCondition.DEAD) {
            cluster.kill(last);
            awaitUnreachable(cluster, last);
        }
        wires.begin();
    }

    /**
     * Returns the shared cluster, after replacing it if it has another shape. JMH creates new state
     * for each case, so cases can only share a cluster through a static field.
     *
     * @param settings those for which a new cluster loads keys
     */
    static synchronized InProcessCluster shared(ClusterSetup shape, List<QuorumSetting> settings)
            throws StartException, InterruptedException, IOException {
        if (shared == null || !shared.shape.equals(shape)) {
            closeShared();
            List<QuorumSize> needs =
                    settings.stream()
                            .filter(choice -> choice.n() <= shape.nodes())
                            .flatMap(choice -> Stream.of(choice.read(), choice.write()))
                            .distinct()
                            .toList();
            shared = start(shape, needs, SHARED_KEYS, LinkObserver.UNHEEDED);
        }
        return shared;
    }

    static synchronized void closeShared() {
        if (shared != null) {
            shared.close();
            shared = null;
        }
    }

    private static void broken(Throwable invariant) {
        System.getLogger(InProcessCluster.class.getName())
                .log(System.Logger.Level.ERROR, "an invariant is broken", invariant);
        Runtime.getRuntime().halt(1);
    }

    /** Clients turn to all nodes alike, but neither to a dead one nor to a slow one. */
    List<Server> entries() {
        List<Server> entries = new ArrayList<>();
        for (NodeId id : cluster.nodes()) {
            Server server = cluster.running(id);
            if (server != null && (shape.fault() == NodeCondition.QUIET || !id.equals(last))) {
                entries.add(server);
            }
        }
        return List.copyOf(entries);
    }

    /** All nodes that run, including a slow one. */
    List<Server> running() {
        return cluster.nodes().stream().map(cluster::running).filter(Objects::nonNull).toList();
    }

    /** Waits until every other node shows the dead one as unreachable. */
    private static void awaitUnreachable(LocalCluster cluster, NodeId dead)
            throws InterruptedException, IOException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        for (NodeId id : cluster.nodes()) {
            Server server = cluster.running(id);
            while (server != null && isReachable(server, dead)) {
                if (System.nanoTime() - deadline > 0) {
                    throw new IOException("nobody noticed that " + dead + " is dead");
                }
                Thread.sleep(50);
            }
        }
    }

    private static boolean isReachable(Server server, NodeId member) throws IOException {
        JsonNode view;
        try (InputStream answer = URI.create(server.url() + "/v1/cluster").toURL().openStream()) {
            view = JSON.readTree(answer);
        }
        for (JsonNode one : view.path("members")) {
            if (one.path("id").asText().equals(member.value())) {
                return one.path("reachable").asBoolean();
            }
        }
        throw new IOException(server.url() + " knows no " + member);
    }

    ClusterSetup shape() {
        return shape;
    }

    CostKeyspace keyspace() {
        return keyspace;
    }

    /** The node's way in, or null where it does not run. */
    @Nullable KeyValueStore entry(NodeId node) {
        Server server = cluster.running(node);
        return server == null ? null : server.store();
    }

    /** Ends it as a kill would, since nothing of it is to be kept. */
    @Override
    public void close() {
        cluster.nodes().forEach(cluster::kill);
        line.close();
        directory.close();
    }
}
