package coterie.benchmarks.load;

import coterie.benchmarks.load.workload.ClientOperation;
import coterie.benchmarks.load.workload.ConsistencySettings;
import coterie.benchmarks.load.workload.PayloadGenerator;
import coterie.benchmarks.load.workload.ServerResponse;
import java.io.EOFException;
import java.io.IOException;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * Sends requests as a load balancer does: to a random node that passed its latest health check, and
 * to another if the connection breaks. Thread-safe; a request blocks its thread.
 */
public final class Balancer implements AutoCloseable {
    public static final Duration TIMEOUT = Duration.ofSeconds(7);

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    private record Route(int node, ConsistencySettings settings) {}

    private record OpenConnection(Socket socket, HttpClientCodec codec, ByteBuffer buffer) {}

    private final SystemUnderTest servers;
    private final String bucket;
    private final PayloadGenerator values;
    private final Set<Integer> unready = ConcurrentHashMap.newKeySet();
    private final ExecutorService checks = Executors.newVirtualThreadPerTaskExecutor();

    /** Each route keeps at most as many connections as it has had requests in flight. */
    private final Map<Route, Deque<OpenConnection>> idle = new ConcurrentHashMap<>();

    public Balancer(SystemUnderTest servers, String bucket, PayloadGenerator values) {
        this.servers = servers;
        this.bucket = bucket;
        this.values = values;
    }

    /** Requests this path from every node once a second, until the balancer is closed. */
    public void startHealthChecks(AdminProbe probe, String path) {
        IntStream.range(0, servers.endpoints().size())
                .forEach(node -> checks.execute(() -> checkHealth(probe, path, node)));
    }

    private void checkHealth(AdminProbe probe, String path, int node) {
        try {
            while (!checks.isShutdown()) {
                if (probe.fetch(node, path, CHECK_INTERVAL).isPresent()) {
                    unready.remove(node);
                } else {
                    unready.add(node);
                }
                Thread.sleep(CHECK_INTERVAL);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns the nodes in the order in which to try them. Unready nodes are the last resort. */
    public List<Integer> chooseNodes(RandomGenerator random) {
        List<Integer> nodes =
                new ArrayList<>(IntStream.range(0, servers.endpoints().size()).boxed().toList());
        Collections.shuffle(nodes, random);
        nodes.sort(Comparator.comparing(Set.copyOf(unready)::contains));
        return nodes;
    }

    /** Returns the first response, or else a 502 or 504 of its own. */
    public ServerResponse send(
            List<Integer> nodes, ConsistencySettings settings, ClientOperation operation) {
        for (int node : nodes) {
            Deque<OpenConnection> pool =
                    idle.computeIfAbsent(
                            new Route(node, settings), _ -> new ConcurrentLinkedDeque<>());
            OpenConnection reused;
            do {
                reused = pool.poll();
                try {
                    return exchange(
                            reused == null ? open(node, settings) : reused, operation, pool);
                } catch (SocketTimeoutException _) {
                    return new ServerResponse(504, 0, null, "no response");
                } catch (IOException _) {
                    // An idle connection may be stale, so only a new one rules the node out.
                }
            } while (reused != null);
        }
        return new ServerResponse(502, 0, null, "unreachable");
    }

    private OpenConnection open(int node, ConsistencySettings settings) throws IOException {
        Endpoint endpoint = servers.endpoints().get(node);
        Socket socket = new Socket(Proxy.NO_PROXY);
        socket.setTcpNoDelay(true);
        socket.setSoTimeout((int) TIMEOUT.toMillis());
        socket.connect(endpoint.address(), (int) TIMEOUT.toMillis());
        return new OpenConnection(
                socket,
                new HttpClientCodec(new RequestEncoder(endpoint, bucket, settings, values)),
                ByteBuffer.allocate(RequestEncoder.MAX_HEADER_BYTES + values.length()));
    }

    private ServerResponse exchange(
            OpenConnection connection, ClientOperation operation, Deque<OpenConnection> pool)
            throws IOException {
        ByteBuffer buffer = connection.buffer();
        synchronized (values) {
            connection.codec().encode(operation, buffer.clear());
        }
        ServerResponse response = null;
        try {
            connection
                    .socket()
                    .getOutputStream()
                    .write(buffer.array(), buffer.arrayOffset(), buffer.position());
            while (response == null) {
                int count =
                        connection
                                .socket()
                                .getInputStream()
                                .read(buffer.array(), buffer.arrayOffset(), buffer.capacity());
                if (count < 0) {
                    throw new EOFException();
                }
                response = connection.codec().decode(buffer.clear().limit(count));
            }
            return response;
        } finally {
            if (response == null || connection.codec().closesConnection()) {
                connection.socket().close();
            } else {
                pool.push(connection);
            }
        }
    }

    @Override
    public void close() throws IOException {
        checks.shutdownNow();
        checks.close();
        for (Deque<OpenConnection> pool : idle.values()) {
            for (OpenConnection connection : pool) {
                connection.socket().close();
            }
        }
    }
}
