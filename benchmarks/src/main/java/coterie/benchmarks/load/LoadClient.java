package coterie.benchmarks.load;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Selector;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One client of the load generator. It has at most one request in flight, and one connection to
 * each endpoint that it uses.
 */
final class LoadClient {

    /**
     * The destinations of requests, and their encoding.
     *
     * @param endpoints the nodes
     * @param codecFactory creates the protocol state of each new connection
     */
    record Targets(
            List<Endpoint> endpoints,
            Function<Endpoint, WireProtocol.ClientCodec> codecFactory,
            Routing routing) {}

    private final Workload workload;
    private final Targets targets;
    private final RandomGenerator random;
    private final List<Connection> connections = new ArrayList<>();
    private final ByteBuffer request;
    private int preferredEndpoint;
    private @Nullable ClientOperation operation;
    private @Nullable Connection activeConnection;
    private long intendedNanos;
    private long sentNanos;
    private long backoffEndNanos;

    /**
     * @param preferredEndpoint which endpoint it begins with, where the routing leaves it the
     *     choice
     * @param valueBytes the longest value that it writes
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
        targets.endpoints()
                .forEach(endpoint ->
                        connections.add(new Connection(endpoint, this, targets.codecFactory())));
    }

    /** Decides on the next operation, unless there is none left; {@link #send} follows. */
    boolean prepareNextOperation() {
        operation = workload.next();
        return operation != null;
    }

    /**
     * Sends what was prepared.
     *
     * @param intendedNanos when it was meant to start
     * @throws IOException if that failed at once; {@link #onFailure} follows
     */
    void send(Selector selector, long intendedNanos, long now) throws IOException {
        this.intendedNanos = intendedNanos;
        this.sentNanos = now;
        ClientOperation prepared = operation();
        int endpoint = targets.routing().endpointFor(prepared.key(), preferredEndpoint, random);

        Connection connection = connections.get(endpoint);
        activeConnection = connection;
        connection.send(prepared, request, selector);
    }

    /**
     * Goes on with the request in flight, or notices that the server closed an idle connection.
     *
     * @return the answer, if it is complete
     * @throws IOException if the request in flight failed; {@link #onFailure} follows
     */
    @Nullable ServerResponse onReady(Connection connection, ByteBuffer input) throws IOException {
        if (connection != activeConnection) {
            connection.close();
            return null;
        }
        return connection.onReady(input);
    }

    /** Takes note of the answer to the request in flight. */
    void onResponse(ServerResponse response) {
        workload.onResponse(operation(), response);
        activeConnection = null;
    }

    /** Gives up the request in flight, and turns to another endpoint after a rest. */
    void onFailure(long backoffEndNanos) {
        this.backoffEndNanos = backoffEndNanos;
        workload.onFailure(operation());
        if (activeConnection != null) {
            activeConnection.close();
            activeConnection = null;
        }
        preferredEndpoint++;
    }

    boolean hasRequestInFlight() {
        return activeConnection != null;
    }

    /** The operation prepared or in flight. */
    ClientOperation operation() {
        if (operation == null) {
            throw new IllegalStateException("no operation was prepared");
        }
        return operation;
    }

    /** When the request in flight was meant to start. */
    long intendedNanos() {
        return intendedNanos;
    }

    /** When it was sent. */
    long sentNanos() {
        return sentNanos;
    }

    /** When it may send again, after a failure. */
    long backoffEndNanos() {
        return backoffEndNanos;
    }

    void close() {
        connections.forEach(Connection::close);
    }
}
