package coterie.benchmarks.load;

import coterie.benchmarks.load.workload.ClientOperation;
import coterie.benchmarks.load.workload.PayloadGenerator;
import coterie.benchmarks.load.workload.ServerResponse;
import coterie.benchmarks.load.workload.Workload;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Selector;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One client of the load generator. It has at most one request in flight, and one connection to
 * each endpoint that it uses. With a {@link StoreDriver}, the driver has the connections.
 */
final class LoadClient {

    /**
     * The destinations of requests, and their encoding.
     *
     * @param codecFactory creates the protocol state of each new connection
     */
    record Targets(
            SystemUnderTest servers,
            Function<Endpoint, HttpClientCodec> codecFactory,
            PayloadGenerator values) {}

    private final Workload workload;
    private final Targets targets;
    private final RandomGenerator random;
    private final List<Connection> connections = new ArrayList<>();
    private final ByteBuffer request;
    private int preferredEndpoint;
    private @Nullable ClientOperation operation;
    private @Nullable Connection activeConnection;
    private @Nullable CompletableFuture<ServerResponse> driverRequest;
    private long intendedNanos;
    private long sentNanos;
    private long backoffEndNanos;

    /**
     * @param preferredEndpoint the endpoint that the client uses first, unless the routing chooses
     *     by key
     * @param valueBytes the length of the longest value that the client writes
     */
    LoadClient(
            Workload workload,
            Targets targets,
            int preferredEndpoint,
            int valueBytes,
            RandomGenerator random) {
        this.workload = workload;
        this.targets = targets;
        this.preferredEndpoint = preferredEndpoint;
        this.random = random;
        this.request = ByteBuffer.allocate(RequestEncoder.MAX_HEADER_BYTES + valueBytes);
        targets.servers()
                .endpoints()
                .forEach(endpoint ->
                        connections.add(new Connection(endpoint, this, targets.codecFactory())));
    }

    /**
     * Takes the next operation from the workload, for {@link #send}. Returns false if the workload
     * is exhausted.
     */
    boolean prepareNextOperation() {
        operation = workload.next();
        return operation != null;
    }

    /**
     * Sends the prepared operation.
     *
     * @param intendedNanos its scheduled start time
     * @param onDriverResponse called with this client, on any thread, when a driver has responded
     * @throws IOException if sending fails immediately; the caller must then call {@link
     *     #onFailure}
     */
    void send(
            Selector selector, long intendedNanos, long now, Consumer<LoadClient> onDriverResponse)
            throws IOException {
        this.intendedNanos = intendedNanos;
        this.sentNanos = now;
        ClientOperation prepared = operation();
        int endpoint =
                targets.servers().routing().endpointFor(prepared.key(), preferredEndpoint, random);

        StoreDriver driver = targets.servers().driver();
        if (driver != null) {
            driverRequest = DriverRequests.send(driver, endpoint, prepared, targets.values());
            var _ = driverRequest.thenRun(() -> onDriverResponse.accept(this));
            return;
        }
        Connection connection = connections.get(endpoint);
        activeConnection = connection;
        connection.send(prepared, request, selector);
    }

    /**
     * Continues the request in flight. An idle connection becomes ready only when the server closes
     * it, and is then closed here too.
     *
     * @return the response, or null if it is not complete yet
     * @throws IOException if the request failed; the caller must then call {@link #onFailure}
     */
    @Nullable ServerResponse onReady(Connection connection, ByteBuffer input) throws IOException {
        if (connection != activeConnection) {
            connection.close();
            return null;
        }
        return connection.onReady(input);
    }

    /** Returns the driver's response to the request in flight, or null if there is none yet. */
    @Nullable ServerResponse driverResponse() {
        return driverRequest != null && driverRequest.isDone() ? driverRequest.join() : null;
    }

    void onResponse(ServerResponse response) {
        workload.onResponse(operation(), response);
        driverRequest = null;
        activeConnection = null;
    }

    /** Abandons the request in flight. After the backoff, the client prefers the next endpoint. */
    void onFailure(long backoffEndNanos) {
        this.backoffEndNanos = backoffEndNanos;
        workload.onFailure(operation());
        driverRequest = null;
        if (activeConnection != null) {
            activeConnection.close();
            activeConnection = null;
        }
        preferredEndpoint++;
    }

    boolean hasRequestInFlight() {
        return activeConnection != null || driverRequest != null;
    }

    /** The operation prepared or in flight. */
    ClientOperation operation() {
        if (operation == null) {
            throw new IllegalStateException("no operation was prepared");
        }
        return operation;
    }

    /** The scheduled start time of the request in flight. */
    long intendedNanos() {
        return intendedNanos;
    }

    long sentNanos() {
        return sentNanos;
    }

    /** When the client may send again after a failure. */
    long backoffEndNanos() {
        return backoffEndNanos;
    }

    void close() {
        connections.forEach(Connection::close);
    }
}
