package coterie.cli.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.api.UnreachableException;
import coterie.ring.await.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A cluster of node processes whose peer traffic passes through proxies, so that tests can
 * partition the network.
 */
public final class PartitionableCluster implements AutoCloseable {

    /** Always more than one, so that every machine tests cross-shard paths. */
    private static final int SHARDS = 2;

    private final Path directory;
    private final int initialMembers;
    private final List<String> settings;
    private final List<Integer> httpPorts;
    private final List<Integer> peerPorts;
    private final PartitionProxy[] proxies;
    private final @Nullable NodeUnderTest[] running;
    private final Map<Integer, String> classPaths = new TreeMap<>();
    private final Map<Integer, List<String>> nodeFlags = new TreeMap<>();
    private final Map<Integer, Integer> shardCounts = new TreeMap<>();
    private final Map<Integer, Integer> coreCounts = new TreeMap<>();
    private List<String> commonJavaOptions = List.of();
    private boolean areProxiesBypassed;
    private volatile int splitIndex;
    private volatile Duration roundTrip = Duration.ZERO;
    private volatile Duration roundTripToJoiners = Duration.ZERO;

    /**
     * @param settings flags for each node
     */
    public PartitionableCluster(Path directory, int nodes, String... settings) {
        this(directory, nodes, nodes, settings);
    }

    /**
     * @param initialMembers how many of the nodes bootstrap the cluster; the others may join later
     * @param settings flags for each node
     */
    public PartitionableCluster(Path directory, int initialMembers, int nodes, String... settings) {
        this.directory = directory;
        this.initialMembers = initialMembers;
        this.settings = List.of(settings);
        List<Integer> ports = NodeUnderTest.freePorts(2 * nodes);
        this.httpPorts = ports.subList(0, nodes);
        this.peerPorts = ports.subList(nodes, 2 * nodes);
        this.running = new NodeUnderTest[nodes];
        this.proxies = new PartitionProxy[nodes];
        Arrays.setAll(
                proxies,
                to ->
                        new PartitionProxy(
                                peerPorts.get(to),
                                from -> isPartitioned(nodeIndex(from), to),
                                from -> delayNanos(nodeIndex(from), to)));
    }

    /**
     * Takes effect at the node's next start.
     *
     * @param classPath the class path of another version, or null for this build
     */
    public void setClassPath(int node, @Nullable String classPath) {
        if (classPath == null) {
            classPaths.remove(node);
        } else {
            classPaths.put(node, classPath);
        }
    }

    /** Sets additional flags for one node, which take effect at its next start. */
    public void setFlags(int node, String... flags) {
        nodeFlags.put(node, List.of(flags));
    }

    /** Sets a node's shards, and the cores that its JVM sees. Call it before the node starts. */
    public void setSize(int node, int shards, int cores) {
        shardCounts.put(node, shards);
        coreCounts.put(node, cores);
    }

    /** Sets JVM options for all nodes, which take effect at their next start. */
    public void setJavaOptions(String... options) {
        commonJavaOptions = List.of(options);
    }

    /** Saves CPU time, but the network cannot be partitioned. Call it before the nodes start. */
    public void bypassProxies() {
        areProxiesBypassed = true;
    }

    private static int nodeIndex(String id) {
        return Integer.parseInt(id.substring(1)) - 1;
    }

    private boolean isPartitioned(int from, int to) {
        return (from < splitIndex) != (to < splitIndex);
    }

    /**
     * Puts the nodes that join at a distance from the initial members. Call it before they start.
     */
    public void setRoundTripToJoiners(Duration roundTrip) {
        roundTripToJoiners = roundTrip;
    }

    /** Puts the initial members at a distance from each other. Call it before they start. */
    public void setRoundTrip(Duration time) {
        roundTrip = time;
    }

    private long delayNanos(int from, int to) {
        boolean areInSameGroup = (from < initialMembers) == (to < initialMembers);
        return (areInSameGroup ? roundTrip : roundTripToJoiners).toNanos() / 2;
    }

    public static String id(int node) {
        return "n" + (node + 1);
    }

    public Path dataDirectory(int node) {
        return directory.resolve(id(node));
    }

    public PartitionableCluster startAll() {
        for (int node = 0; node < initialMembers; node++) {
            launch(node);
        }
        for (int node = 0; node < initialMembers; node++) {
            awaitServing(node);
        }
        return this;
    }

    public void start(int node) {
        launch(node);
        awaitServing(node);
    }

    /** Returns null if the node was not started, or was killed. */
    public @Nullable NodeUnderTest process(int node) {
        return running[node];
    }

    /** Starts an initial member without waiting for it. */
    public void launch(int node) {
        List<String> cluster = new ArrayList<>();
        for (int to = 0; to < initialMembers; to++) {
            cluster.add(id(to) + "=" + peerAddress(to));
        }
        running[node] = launch(id(node), node, "--cluster", String.join(",", cluster));
    }

    /** Returns the node's advertised peer address, which is normally that of its proxy. */
    public String peerAddress(int node) {
        return "127.0.0.1:" + (areProxiesBypassed ? peerPorts.get(node) : proxies[node].port());
    }

    /** Starts a node that joins through the contact node, without waiting for the result. */
    public NodeUnderTest join(int node, int contact, String... flags) {
        return joinAs(id(node), node, contact, flags);
    }

    /** Like {@link #join}, but with the given node id. */
    public NodeUnderTest joinAs(String id, int node, int contact, String... flags) {
        List<String> options = new ArrayList<>(List.of("--advertise-peer", peerAddress(node)));
        // Bypass the proxy, which understands only member handshakes and not join requests.
        options.addAll(List.of("--join", "127.0.0.1:" + peerPorts.get(contact)));
        options.addAll(List.of(flags));
        NodeUnderTest process = launch(id, node, options.toArray(new String[0]));
        running[node] = process;
        return process;
    }

    private NodeUnderTest launch(String id, int node, String... options) {
        List<String> arguments = new ArrayList<>(List.of("serve", "--id", id));
        arguments.addAll(List.of("--data", dataDirectory(node).toString()));
        arguments.addAll(List.of("--http", "127.0.0.1:" + httpPorts.get(node)));
        arguments.addAll(List.of("--peer", "127.0.0.1:" + peerPorts.get(node)));
        arguments.addAll(List.of(options));
        arguments.addAll(List.of("--storage.shards", "" + shardCounts.getOrDefault(node, SHARDS)));
        arguments.addAll(settings);
        arguments.addAll(nodeFlags.getOrDefault(node, List.of()));
        String classPath = classPaths.get(node);
        List<String> javaOptions =
                new ArrayList<>(classPath == null ? List.of() : List.of("-cp", classPath));
        javaOptions.addAll(commonJavaOptions);
        if (node % 2 == 1) {
            // Containers forbid io_uring, so every cluster has nodes on both transports.
            javaOptions.add("-Dio.netty.transport.noNative=true");
        }
        if (coreCounts.containsKey(node)) {
            javaOptions.add("-XX:ActiveProcessorCount=" + coreCounts.get(node));
        }
        return NodeUnderTest.start(directory, javaOptions, arguments.toArray(new String[0]));
    }

    private void awaitServing(int node) {
        NodeUnderTest process = running[node];
        assertThat(process == null ? "" : process.nextLine()).startsWith("ready ");
    }

    /** Waits until a node that was launched responds, and gives this reason for not being ready. */
    public void awaitNotReady(int node, String reason) {
        await(
                id(node) + " says: " + reason,
                () -> {
                    try {
                        return new String(client(node).get("/health/ready").body(), UTF_8)
                                .contains(reason);
                    } catch (UnreachableException _) {
                        return false;
                    }
                });
    }

    /** Sends SIGKILL. */
    public void kill(int node) {
        NodeUnderTest process = running[node];
        if (process != null) {
            process.kill();
        }
        running[node] = null;
    }

    /** Deletes the data directory of a killed node. */
    public void wipe(int node) {
        try (Stream<Path> files = Files.walk(dataDirectory(node))) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Partitions the network between the first {@code count} nodes and the rest. */
    public void isolateFirstNodes(int count) {
        splitIndex = count;
        Stream.of(proxies).forEach(PartitionProxy::closeBlockedConnections);
    }

    /** Like {@link #isolateFirstNodes}, but open connections stall, so no node notices at once. */
    public void silenceFirstNodes(int count) {
        splitIndex = count;
    }

    /** Ends the network partition. */
    public void heal() {
        splitIndex = 0;
    }

    public String url(int node) {
        return "http://127.0.0.1:" + httpPorts.get(node);
    }

    public ApiClient client(int node) {
        return new ApiClient(url(node));
    }

    /** Fetches a JSON document from the node. */
    public JsonNode getJson(int node, String path) {
        return ResponseJson.parse(client(node).get(path).requireSuccess().body());
    }

    /**
     * Whether the node considers the member at index {@code other} of its member list reachable.
     */
    public boolean considersReachable(int node, int other) {
        return getJson(node, "/v1/cluster")
                .path("members")
                .path(other)
                .path("reachable")
                .asBoolean();
    }

    /**
     * Polls until the condition holds. Fails after a timeout that a healthy cluster never reaches.
     */
    public static void await(String description, BooleanSupplier condition) {
        Await.until(description, condition::getAsBoolean);
    }

    @Override
    public void close() {
        for (int node = 0; node < running.length; node++) {
            kill(node);
        }
        Stream.of(proxies).forEach(PartitionProxy::close);
    }
}
