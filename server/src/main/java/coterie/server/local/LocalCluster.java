package coterie.server.local;

import coterie.cluster.metadata.HostPort;
import coterie.cluster.transport.ElapsedTime;
import coterie.config.NodeIdentity;
import coterie.config.Settings;
import coterie.node.Node;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.server.HostContext;
import coterie.server.RemovalNotice;
import coterie.server.Server;
import coterie.server.Supervisor;
import coterie.server.directory.StartException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs a whole cluster in one process, on the loopback interface. The nodes communicate over real
 * sockets, and each has its own event loops and data directory, as it would in a separate process.
 * Not thread-safe.
 */
public final class LocalCluster {

    /** The names of the regions, of which a cluster uses the first few. */
    public static final List<String> REGIONS = List.of(Member.HOME_REGION, "east", "west", "south");

    private static final String LOOPBACK = "127.0.0.1";
    private static final int PEER_PORT_OFFSET = 1_000;
    private static final int MAX_PORT_ATTEMPTS = 200;
    private static final int LAST_PORT = 65_535;
    private static final long POLL_MILLIS = 10;

    /** The range from which client ports are chosen if none is configured. */
    private static final int MIN_RANDOM_PORT = 10_000;

    private static final int MAX_RANDOM_PORT = 30_000;

    private final Settings settings;
    private final HostContext host;
    private final Map<NodeId, NodeIdentity> identities = new TreeMap<>();
    private final Map<NodeId, Supervisor> running = new TreeMap<>();
    private volatile LocalNetwork network;

    /** Creates a cluster with one region. */
    public LocalCluster(int nodes, int httpPort, Path data, Settings settings, HostContext host)
            throws StartException {
        this(nodes, 1, httpPort, data, settings, host);
    }

    /**
     * Creates the cluster without starting it.
     *
     * @param nodesPerRegion at least 1, and with several regions at least 3
     * @param httpPort the first of the nodes' consecutive client ports, or 0 to choose free ones
     * @param data the parent of the nodes' data directories. If they hold a cluster, further nodes
     *     join it
     * @param host provides the cores and memory that the nodes share
     * @throws StartException if there are not enough free ports, or the data has other regions
     */
    public LocalCluster(
            int nodesPerRegion,
            int regionCount,
            int httpPort,
            Path data,
            Settings settings,
            HostContext host)
            throws StartException {
        int nodes = nodesPerRegion * regionCount;
        this.settings = settings;
        this.host = host.perNodeShare(nodes);
        SortedMap<NodeId, HostPort> peers = new TreeMap<>();
        int firstPort = httpPort == 0 ? findFreePortRange(nodes) : httpPort;
        List<Integer> ports = freePeerPorts(nodes, firstPort);
        for (int i = 0; i < nodesPerRegion; i++) {
            peers.put(new NodeId("n" + (i + 1)), new HostPort(LOOPBACK, ports.get(i)));
        }
        Map<NodeId, String> regions = new TreeMap<>();
        for (int i = 0; i < nodes; i++) {
            regions.put(new NodeId("n" + (i + 1)), REGIONS.get(i / nodesPerRegion));
        }
        LocalMembers members = LocalMembers.read(data, regions);
        for (int i = 0; i < nodes; i++) {
            NodeId id = new NodeId("n" + (i + 1));
            boolean isHome = i < nodesPerRegion;
            SortedMap<NodeId, HostPort> listed = new TreeMap<>(peers);
            listed.keySet().retainAll(isHome ? members.listedBy(id) : Set.of());
            NodeIdentity.Join join =
                    new NodeIdentity.Join(peers.firstEntry().getValue(), !isHome, null);
            HostPort http = new HostPort(LOOPBACK, firstPort + i);
            HostPort peer = new HostPort(LOOPBACK, ports.get(i));
            identities.put(
                    id,
                    new NodeIdentity(
                            id,
                            data.resolve(id.value()),
                            http,
                            peer,
                            null,
                            null,
                            listed,
                            listed.isEmpty() ? join : null,
                            Member.DEFAULT_ZONE,
                            REGIONS.get(i / nodesPerRegion),
                            null,
                            null));
        }
        this.network = new LocalNetwork(regions, Collections.emptySortedSet(), Duration.ZERO);
    }

    /**
     * Searches near the client ports to avoid the ephemeral range, in which an outgoing connection
     * could take a node's port before the node starts or while it is down.
     */
    private static List<Integer> freePeerPorts(int count, int httpPort) throws StartException {
        List<Integer> ports = new ArrayList<>();
        int offsetPort = httpPort + PEER_PORT_OFFSET;
        int firstPort =
                offsetPort + MAX_PORT_ATTEMPTS > LAST_PORT
                        ? httpPort - PEER_PORT_OFFSET
                        : offsetPort;
        for (int port = firstPort;
                port < firstPort + MAX_PORT_ATTEMPTS && ports.size() < count;
                port++) {
            if (isFree(port)) {
                ports.add(port);
            }
        }
        if (ports.size() < count) {
            throw new StartException(
                    String.format(
                            Locale.ROOT,
                            "no free ports for the peers: fewer than %d among the %d from %d",
                            count,
                            MAX_PORT_ATTEMPTS,
                            firstPort));
        }
        return ports;
    }

    /** Returns the first of {@code count} consecutive free ports. */
    private static int findFreePortRange(int count) throws StartException {
        SplittableRandom random = new SplittableRandom();
        for (int i = 0; i < MAX_PORT_ATTEMPTS; i++) {
            int firstPort = random.nextInt(MIN_RANDOM_PORT, MAX_RANDOM_PORT);
            if (IntStream.range(firstPort, firstPort + count).allMatch(LocalCluster::isFree)) {
                return firstPort;
            }
        }
        throw new StartException("there are no " + count + " consecutive free ports for clients");
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException inUse) {
            return false;
        }
    }

    /** Starts all nodes, and waits until they are ready and each region has its replicas. */
    public void start() throws StartException, InterruptedException {
        try {
            inParallel(
                    identities.values().stream().filter(node -> node.join() == null).toList(),
                    this::start);
            joinOtherNodes();
            inParallel(
                    List.copyOf(running.values()),
                    supervisor -> {
                        supervisor.awaitReady(identities.keySet());
                        supervisor.throwIfFailed();
                        return supervisor;
                    });
            if (regions().size() > 1) {
                RegionActivation.run(
                        running.values().stream().map(node -> node.server().node()).toList(),
                        regions());
            }
        } catch (StartException | InterruptedException e) {
            killAll();
            throw e;
        }
    }

    /** Starts one node at a time, because the cluster accepts only one ring change at once. */
    private void joinOtherNodes() throws StartException, InterruptedException {
        Map<NodeId, Supervisor> home = Map.copyOf(running);
        for (NodeIdentity identity : identities.values()) {
            if (identity.join() != null) {
                if (!Files.exists(identity.dataDirectory())) {
                    for (Supervisor member : home.values()) {
                        member.awaitReady(home.keySet());
                    }
                }
                var _ = start(identity);
            }
        }
    }

    private Supervisor start(NodeIdentity identity) throws StartException {
        Supervisor supervisor =
                Supervisor.start(
                        identity,
                        settings,
                        host.with(notice -> onRemoval(identity.id(), notice)),
                        network.seenFrom(identity.id()));
        synchronized (running) {
            running.put(identity.id(), supervisor);
        }
        return supervisor;
    }

    /** May run on one of the node's event loops, which cannot wait for the node to stop. */
    private void onRemoval(NodeId id, RemovalNotice notice) {
        Supervisor supervisor = remove(id);
        if (supervisor != null) {
            Thread.ofVirtual().start(() -> stop(supervisor));
        }
        host.onRemoval().accept(notice);
    }

    private static void stop(Supervisor supervisor) {
        try {
            supervisor.stop();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private interface Step<T> {
        Supervisor run(T item) throws StartException, InterruptedException;
    }

    private static <T> void inParallel(Iterable<T> items, Step<T> step)
            throws StartException, InterruptedException {
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            List<Future<Supervisor>> steps = new ArrayList<>();
            for (T item : items) {
                Callable<Supervisor> task = () -> step.run(item);
                steps.add(threads.submit(task));
            }
            StartException failure = null;
            for (Future<Supervisor> result : steps) {
                try {
                    result.get();
                } catch (ExecutionException e) {
                    Throwable cause = e.getCause() == null ? e : e.getCause();
                    failure =
                            cause instanceof StartException startFailure
                                    ? startFailure
                                    : new StartException("a node failed: " + cause, cause);
                }
            }
            if (failure != null) {
                throw failure;
            }
        }
    }

    public List<NodeId> nodes() {
        return List.copyOf(identities.keySet());
    }

    /** The names of the regions, in the order of their nodes. */
    public List<String> regions() {
        return REGIONS.stream().filter(network.regions()::containsValue).toList();
    }

    public String regionOf(NodeId node) {
        return network.regions().getOrDefault(node, Member.HOME_REGION);
    }

    /** Returns the nodes' client URLs, sorted by node id. */
    public List<String> urls() {
        return identities.values().stream()
                .map(identity -> settings.security().scheme() + "://" + identity.http())
                .toList();
    }

    /** Returns the node's server, or null if it is not running. */
    public @Nullable Server runningServer(NodeId id) {
        synchronized (running) {
            Supervisor supervisor = running.get(id);
            return supervisor == null ? null : supervisor.server();
        }
    }

    /** Terminates a running node as {@code kill -9} would. */
    public void kill(NodeId id) {
        Supervisor supervisor = remove(id);
        if (supervisor != null) {
            supervisor.kill();
        }
    }

    /** Stops a running node gracefully. */
    public void stopNode(NodeId id) throws InterruptedException {
        Supervisor supervisor = remove(id);
        if (supervisor != null) {
            supervisor.stop();
        }
    }

    private @Nullable Supervisor remove(NodeId id) {
        synchronized (running) {
            return running.remove(id);
        }
    }

    /** Starts a stopped node, and waits until it is ready. */
    public void start(NodeId id) throws StartException, InterruptedException {
        NodeIdentity identity = identities.get(id);
        if (identity != null && runningServer(id) == null) {
            Supervisor supervisor = start(identity);
            supervisor.awaitReady();
            supervisor.throwIfFailed();
        }
    }

    /**
     * Cuts the nodes off from all other members, also across their restarts. They still reach each
     * other, and clients reach every node. This replaces any earlier network partition, so an empty
     * set heals it.
     */
    public void isolate(Set<NodeId> nodes) {
        simulate(
                new LocalNetwork(
                        network.regions(),
                        Collections.unmodifiableSortedSet(new TreeSet<>(nodes)),
                        network.roundTrip()));
    }

    /** The nodes that {@link #isolate} has cut off. */
    public SortedSet<NodeId> isolated() {
        return network.isolated();
    }

    /** Sets the round-trip time between nodes of different regions, which is 0 at first. */
    public void setRegionDelay(Duration roundTrip) {
        simulate(new LocalNetwork(network.regions(), network.isolated(), roundTrip));
    }

    private void simulate(LocalNetwork changed) {
        network = changed;
        Map<NodeId, Supervisor> supervisors;
        synchronized (running) {
            supervisors = Map.copyOf(running);
        }
        supervisors.forEach((id, supervisor) -> supervisor.simulate(changed.seenFrom(id)));
    }

    /**
     * Waits until each running node knows which nodes it can reach and, if the cluster is whole,
     * can serve strict requests. It does not wait for hinted handoff or repair.
     *
     * @return false after the timeout
     */
    public boolean awaitSettled(Duration timeout) throws InterruptedException {
        long startNanos = System.nanoTime();
        while (!nodes().stream().allMatch(this::isSettled)) {
            if (System.nanoTime() - startNanos > timeout.toNanos()) {
                return false;
            }
            Thread.sleep(POLL_MILLIS);
        }
        return true;
    }

    private boolean isSettled(NodeId id) {
        Server server = runningServer(id);
        if (server == null) {
            return true;
        }
        Node node = server.node();
        boolean isWhole = true;
        for (NodeId member : node.metadata().membership().states().keySet()) {
            boolean isReachable =
                    runningServer(member) != null && !network.seenFrom(id).isBlocked(member);
            if (identities.containsKey(member) && node.isReachable(member) != isReachable) {
                return false;
            }
            isWhole &= isReachable;
        }
        return !isWhole || node.mayServeStrict(ElapsedTime.nanos());
    }

    /** Stops all nodes gracefully. */
    public void stop() throws InterruptedException {
        try {
            List<Supervisor> supervisors;
            synchronized (running) {
                supervisors = List.copyOf(running.values());
                running.clear();
            }
            inParallel(
                    supervisors,
                    supervisor -> {
                        supervisor.stop();
                        return supervisor;
                    });
        } catch (StartException e) {
            throw new IllegalStateException(e);
        }
    }

    private void killAll() {
        nodes().forEach(this::kill);
    }
}
