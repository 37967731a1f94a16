package coterie.benchmarks.quorums;

import coterie.benchmarks.harness.TempDirectory;
import coterie.config.SettingSources;
import coterie.config.Settings;
import coterie.ring.NodeId;
import coterie.server.HostContext;
import coterie.server.Server;
import coterie.server.directory.StartException;
import coterie.server.local.LocalCluster;
import coterie.telemetry.Logging;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of real nodes in this process, with real sockets and with LMDB in a temporary
 * directory. Once it has started, its keys are loaded.
 */
final class InProcessCluster implements AutoCloseable {

    private static final int SHARED_CLUSTER_KEYS = 2048;
    private static final int ANY_PORT = 0;

    private static @Nullable InProcessCluster shared;

    static {
        // Suppress the log messages caused by killing the nodes one by one.
        Logging.setLevel("warn");
        Runtime.getRuntime().addShutdownHook(new Thread(InProcessCluster::closeShared));
    }

    private final TempDirectory directory;
    private final DelayScheduler scheduler = new DelayScheduler();
    private final NodeId lastNode;
    private final LatencyInjector latencyInjector;
    private final LocalCluster cluster;
    private final Keyspace keyspace;
    private volatile Scenario scenario = Scenario.LOOPBACK;

    private InProcessCluster(int nodes, int keys) throws StartException, IOException {

        this.directory = TempDirectory.create();
        this.keyspace = new Keyspace(keys);
        this.lastNode = new NodeId("n" + nodes);

        this.latencyInjector = new LatencyInjector(scheduler, lastNode);

        int cores = Runtime.getRuntime().availableProcessors();
        HostContext host =
                new HostContext(cores, "benchmark", InProcessCluster::onInvariantViolation)
                        .with(latencyInjector);
        this.cluster =
                new LocalCluster(
                        nodes,
                        ANY_PORT,
                        directory.path(),
                        Settings.from(new SettingSources()),
                        host);
    }

    /**
     * Starts a cluster and preloads its keys.
     *
     * @param quorumSizes the quorum sizes for which keys are loaded
     * @param keys the number of keys for each quorum size
     */
    static InProcessCluster start(int nodes, List<QuorumSize> quorumSizes, int keys)
            throws StartException, InterruptedException, IOException {
        InProcessCluster started = new InProcessCluster(nodes, keys);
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
    }

    /** Sets the delays of the messages that are sent from now on. */
    void setScenario(Scenario newScenario) {
        scenario = newScenario;
        latencyInjector.setScenario(newScenario);
    }

    /**
     * Returns the shared cluster, after replacing it if it has another size. JMH creates new state
     * for each case, so cases can only share a cluster through a static field.
     *
     * @param settings the quorum settings for which a new cluster loads keys
     */
    static synchronized InProcessCluster shared(int nodes, List<QuorumSetting> settings)
            throws StartException, InterruptedException, IOException {
        if (shared == null || shared.cluster.nodes().size() != nodes) {
            closeShared();
            List<QuorumSize> quorumSizes =
                    settings.stream()
                            .filter(setting -> setting.n() <= nodes)
                            .flatMap(setting ->
                                    Stream.of(setting.readQuorum(), setting.writeQuorum()))
                            .distinct()
                            .toList();
            shared = start(nodes, quorumSizes, SHARED_CLUSTER_KEYS);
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

    /** Returns the nodes that clients send requests to: all except a slow one. */
    List<Server> entryNodes() {
        List<Server> nodes = new ArrayList<>();
        for (NodeId id : cluster.nodes()) {
            Server server = cluster.runningServer(id);
            if (server != null && (scenario != Scenario.SLOW_REPLICA || !id.equals(lastNode))) {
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

    Keyspace keyspace() {
        return keyspace;
    }

    /** Kills the nodes instead of shutting them down, because their data is discarded. */
    @Override
    public void close() {
        cluster.nodes().forEach(cluster::kill);
        scheduler.close();
        directory.close();
    }
}
