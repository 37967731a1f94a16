package coterie.junit;

import coterie.client.Coterie;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Runs a cluster of the nodes n1, n2 and so on for tests, on free loopback ports.
 *
 * <pre>
 * &#64;RegisterExtension static final CoterieCluster cluster = CoterieCluster.of(3);
 * </pre>
 *
 * <p>In a static field, the tests of the class share the cluster and its data, and all faults are
 * undone after each test. In an instance field, each test gets a new cluster. The methods that
 * cause or end a fault return once all running nodes have noticed the change. Thread-safe.
 */
public final class CoterieCluster
        implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {

    private final int nodesPerRegion;
    private final List<String> options = new ArrayList<>();

    /** The ids of the classes, nested classes and tests that are using the cluster. */
    private final Set<String> users = new HashSet<>();

    private final Set<String> killed = new TreeSet<>();
    private final Map<List<String>, Coterie> clients = new HashMap<>();
    private List<String> urls = List.of();
    private @Nullable DevProcess process;

    private CoterieCluster(int nodesPerRegion, List<String> options) {
        this.nodesPerRegion = nodesPerRegion;
        this.options.add("--nodes=" + nodesPerRegion);
        this.options.addAll(options);
    }

    /**
     * Describes a cluster, which JUnit starts.
     *
     * @param nodes the number of nodes in each region
     * @param options further options of {@code coterie dev}, such as {@code --regions=2}
     */
    public static CoterieCluster of(int nodes, String... options) {
        return new CoterieCluster(nodes, List.of(options));
    }

    /** The nodes' URLs, starting with that of n1. A node keeps its URL across restarts. */
    public synchronized List<String> urls() {
        requireRunning();
        return urls;
    }

    /** The URL of one node. */
    public synchronized String url(String node) {
        return urls().get(requireNode(node));
    }

    /**
     * Returns a shared client of the given nodes, or of all if none is given. Do not close it: the
     * extension does.
     */
    public synchronized Coterie client(String... nodes) {
        return clients.computeIfAbsent(
                nodes.length == 0 ? urls() : Stream.of(nodes).map(this::url).toList(),
                targets -> Coterie.of(targets.toArray(String[]::new)));
    }

    /** Stops the node abruptly, if it is running. It keeps its data. */
    public synchronized void kill(String node) {
        requireNode(node);
        killed.add(node);
        change("kill " + node, "killed ", node + " is not running");
    }

    /** Starts the node, unless it is running, and waits until it is ready. */
    public synchronized void start(String node) {
        requireNode(node);
        change("start " + node, "started ", node + " is already running");
        killed.remove(node);
    }

    /**
     * Cuts these nodes or regions off from all others, replacing any earlier network partition.
     * They still reach each other, and clients reach every node.
     */
    public synchronized void partition(String... nodesOrRegions) {
        for (String name : nodesOrRegions) {
            if (!name.matches("\\w+")) {
                throw new IllegalArgumentException(
                        "'" + name + "' is not the name of a node or region");
            }
        }
        change("partition " + String.join(" ", nodesOrRegions), "cut off ");
    }

    /**
     * Ends the network partition, if there is one. Replicas catch up in the background, so read
     * with {@code Replicas.ALL} to see the writes of both sides at once.
     */
    public synchronized void heal() {
        change("heal", "healed", "there is no network partition");
    }

    private void change(String command, String... successes) {
        DevProcess dev = requireRunning();
        dev.run(command, successes);
        dev.run("wait", "settled");
    }

    /** Returns the node's index. */
    private int requireNode(String node) {
        List<String> nodes =
                IntStream.rangeClosed(1, urls().size()).mapToObj(number -> "n" + number).toList();
        if (!nodes.contains(node)) {
            throw new IllegalArgumentException("'" + node + "' is not one of the nodes " + nodes);
        }
        return nodes.indexOf(node);
    }

    private DevProcess requireRunning() {
        if (process == null) {
            throw new IllegalStateException(
                    "the cluster is not running: annotate its field with @RegisterExtension,"
                            + " and use it in a test or a @BeforeEach method");
        }
        return process;
    }

    @Override
    public void beforeAll(ExtensionContext context) throws IOException {
        acquire(context.getUniqueId());
    }

    @Override
    public void beforeEach(ExtensionContext context) throws IOException {
        acquire(context.getUniqueId());
    }

    @Override
    public synchronized void afterEach(ExtensionContext context) throws IOException {
        finish(context);
        if (process != null) {
            heal();
            List.copyOf(killed).forEach(this::start);
        }
    }

    @Override
    public synchronized void afterAll(ExtensionContext context) throws IOException {
        finish(context);
    }

    private void finish(ExtensionContext context) throws IOException {
        if (process != null && context.getExecutionException().isPresent()) {
            System.err.println("The end of the Coterie cluster's log:\n" + process.log());
        }
        release(context.getUniqueId());
    }

    synchronized void acquire(String user) throws IOException {
        if (process == null) {
            DevProcess dev = new DevProcess(options);
            try {
                urls = dev.awaitReady(nodesPerRegion);
                dev.run("wait", "settled");
            } catch (RuntimeException e) {
                dev.close();
                throw e;
            }
            process = dev;
        }
        users.add(user);
    }

    synchronized void release(String user) throws IOException {
        if (users.remove(user) && users.isEmpty()) {
            DevProcess dev = requireRunning();
            process = null;
            killed.clear();
            for (Coterie client : clients.values()) {
                client.close();
            }
            clients.clear();
            dev.close();
        }
    }
}
