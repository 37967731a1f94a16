package coterie.junit;

import coterie.client.Coterie;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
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
 * undone after each test. In an instance field, each test gets a new cluster. See also {@link
 * #forWholeRun()}. The methods that cause or end a fault return once all running nodes have noticed
 * the change. Thread-safe.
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
    private boolean wholeRun;

    private CoterieCluster(int nodesPerRegion, List<String> options) {
        this.nodesPerRegion = nodesPerRegion;
        this.options.add("--nodes=" + nodesPerRegion);
        this.options.addAll(options);
    }

    /**
     * Describes a cluster, which starts before its first test, or when it is first used.
     *
     * @param nodes the number of nodes in each region
     * @param options further options of {@code coterie dev}, such as {@code --regions=2}
     */
    public static CoterieCluster of(int nodes, String... options) {
        return new CoterieCluster(nodes, List.of(options));
    }

    /**
     * Keeps this cluster, its data and its clients until the JVM exits, for all classes that
     * inherit or register it. Use it in a static field. Faults are still undone after each test.
     *
     * @return this cluster
     */
    public synchronized CoterieCluster forWholeRun() {
        // JUnit's root store would close it before the shutdown hooks, such as Spring's, have run.
        wholeRun = true;
        return this;
    }

    /** The nodes' URLs, starting with that of n1. A node keeps its URL across restarts. */
    public synchronized List<String> urls() {
        ensureRunning();
        return urls;
    }

    /** The URL of one node. */
    public synchronized String url(String node) {
        return urls().get(requireNode(node));
    }

    /**
     * Returns a shared client of the given nodes, or of all if none is given. It uses them in
     * rotation, and no others. Do not close it: the extension does.
     */
    public synchronized Coterie client(String... nodes) {
        return clients.computeIfAbsent(
                nodes.length == 0 ? urls() : Stream.of(nodes).map(this::url).toList(),
                targets ->
                        Coterie.builder(targets.toArray(String[]::new))
                                .directRouting(false)
                                .build());
    }

    /** Stops the node abruptly, if it is running. It keeps its data. */
    public synchronized void kill(String node) {
        requireRegistered();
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
        requireRegistered();
        DevProcess dev = ensureRunning();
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

    /** Without JUnit's callbacks, a fault would last into other tests. */
    private void requireRegistered() {
        if (users.isEmpty()) {
            throw new IllegalStateException(
                    "no test is using the cluster: annotate its field with @RegisterExtension,"
                            + " and cause faults in a test or a @BeforeEach method");
        }
    }

    /** With PER_CLASS, constructors and dependency injection need the URLs before any callback. */
    private DevProcess ensureRunning() {
        if (process == null) {
            process = urls.isEmpty() ? launch(0) : relaunch();
        }
        return process;
    }

    /** Keeps the URLs, which a cached application context may still hold. */
    private DevProcess relaunch() {
        try {
            return launch(URI.create(urls.get(0)).getPort());
        } catch (IllegalStateException e) {
            System.err.println("The Coterie cluster moves to other ports: " + e.getMessage());
            return launch(0);
        }
    }

    private DevProcess launch(int firstPort) {
        try {
            DevProcess dev = new DevProcess(firstPort, options);
            try {
                urls = dev.awaitReady(nodesPerRegion);
                dev.run("wait", "settled");
                return dev;
            } catch (RuntimeException e) {
                dev.close();
                throw e;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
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

    synchronized void acquire(String user) {
        ensureRunning();
        users.add(user);
    }

    synchronized void release(String user) throws IOException {
        if (process == null) {
            return;
        }
        try {
            if (!wholeRun && users.stream().allMatch(user::equals)) {
                stop(process);
            } else if (!users.isEmpty()) {
                heal();
                List.copyOf(killed).forEach(this::start);
            }
        } finally {
            users.remove(user);
        }
    }

    private void stop(DevProcess dev) throws IOException {
        process = null;
        killed.clear();
        for (Coterie client : clients.values()) {
            client.close();
        }
        clients.clear();
        dev.close();
    }
}
