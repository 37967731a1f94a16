package coterie.benchmarks.load;

import coterie.benchmarks.load.workload.ArrivalSchedule;
import coterie.benchmarks.load.workload.ServerResponse;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * An event loop that drives many {@link LoadClient}s from one thread. It assigns each due request
 * to an idle client and waits for responses.
 */
final class ClientLoop implements Callable<IntervalStats> {
    /*
     * The loop uses a JDK selector instead of a client library, because it shares its cores with
     * the servers and must use little CPU time. It needs no fair queueing, pipelining or TLS. A
     * selector waits in whole milliseconds, which is too coarse to start requests on time. If the
     * next request is due in less than a millisecond, the loop therefore polls for responses at
     * this interval. That happens only at a fixed rate, because a closed loop has no idle clients.
     */
    private static final long POLL_INTERVAL_NANOS = TimeUnit.MICROSECONDS.toNanos(50);

    /** How often the requests in flight are checked for timeouts. */
    private static final long TIMEOUT_CHECK_MILLIS = 100;

    /** How long a client waits after its connection failed. */
    static final long BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final int INPUT_BYTES = 256 * 1024;

    private final List<LoadClient> clients;
    private final ArrivalSchedule arrivals;
    private final MeasurementWindow window;
    private final long timeoutNanos;
    private final IntervalStats intervalStats;
    private final ByteBuffer input = ByteBuffer.allocate(INPUT_BYTES);
    private final ArrayDeque<LoadClient> idleClients;
    private final ArrayDeque<LoadClient> clientsInBackoff = new ArrayDeque<>();

    /** Filled by a driver's threads. A client's request may have timed out since it was added. */
    private final Queue<LoadClient> driverResponses = new ConcurrentLinkedQueue<>();

    private long nextTimeoutCheckNanos;
    private int inFlight;

    /**
     * @param timeoutNanos how long to wait for a response
     * @param intervalStats records the operations that were due within the window
     */
    ClientLoop(
            List<LoadClient> clients,
            ArrivalSchedule arrivals,
            MeasurementWindow window,
            long timeoutNanos,
            IntervalStats intervalStats) {
        this.clients = clients;
        this.arrivals = arrivals;
        this.window = window;
        this.timeoutNanos = timeoutNanos;
        this.intervalStats = intervalStats;
        this.idleClients = new ArrayDeque<>(clients);
    }

    /**
     * Sends requests until the window ends or all workloads are exhausted, and then waits for the
     * requests in flight.
     */
    @Override
    public IntervalStats call() throws IOException {
        try (Selector selector = Selector.open()) {
            run(selector);
            return intervalStats;
        } finally {
            clients.forEach(LoadClient::close);
        }
    }

    /** Like {@link #call}, but leaves the connections open. */
    void run(Selector selector) throws IOException {
        long now = System.nanoTime();
        nextTimeoutCheckNanos = now;
        while (sendDueRequests(selector, now) || inFlight > 0) {
            await(selector, now);
            takeDriverResponses();
            now = System.nanoTime();
            checkBackoffsAndTimeouts(now);
        }
        if (window.hasEndedAt(now)) {
            arrivals.dropDueBefore(window.endNanos(), this::onDropped);
        }
    }

    /** Assigns due requests to idle clients. Returns false once there is nothing more to send. */
    private boolean sendDueRequests(Selector selector, long now) {
        if (window.hasEndedAt(now)) {
            return false;
        }
        arrivals.dropOverdue(now, this::onDropped);
        while (!idleClients.isEmpty()) {
            long intendedNanos = arrivals.nextNanos(now);
            if (intendedNanos - now > 0) {
                return true;
            }
            LoadClient client = idleClients.poll();
            if (client.prepareNextOperation()) {
                arrivals.advance();
                send(client, selector, intendedNanos, now);
            }
        }
        return inFlight > 0 || !clientsInBackoff.isEmpty();
    }

    private void send(LoadClient client, Selector selector, long intendedNanos, long now) {
        inFlight++;
        try {
            client.send(
                    selector,
                    intendedNanos,
                    now,
                    responded -> {
                        driverResponses.add(responded);
                        selector.wakeup();
                    });
        } catch (IOException e) {
            onFailure(client, failureKind(e), now);
        }
    }

    private void await(Selector selector, long now) throws IOException {
        long waitNanos =
                idleClients.isEmpty() || window.hasEndedAt(now)
                        ? Long.MAX_VALUE
                        : arrivals.nextNanos(now) - now;
        long millis = Math.min(TIMEOUT_CHECK_MILLIS, TimeUnit.NANOSECONDS.toMillis(waitNanos));
        if (millis > 0) {
            selector.select(this::onReady, millis);
        } else if (selector.selectNow(this::onReady) == 0) {
            LockSupport.parkNanos(Math.min(waitNanos, POLL_INTERVAL_NANOS));
        }
    }

    private void onReady(SelectionKey key) {
        Connection connection = (Connection) key.attachment();
        LoadClient client = connection.client();
        try {
            ServerResponse response = client.onReady(connection, input);
            if (response != null) {
                onResponse(client, response);
            }
        } catch (IOException e) {
            onFailure(client, failureKind(e), System.nanoTime());
        }
    }

    private void takeDriverResponses() {
        for (LoadClient client = driverResponses.poll();
                client != null;
                client = driverResponses.poll()) {
            ServerResponse response = client.driverResponse();
            if (response != null) {
                onResponse(client, response);
            }
        }
    }

    private void onResponse(LoadClient client, ServerResponse response) {
        OperationStats stats = intervalStats.at(client.intendedNanos());
        if (stats != null) {
            stats.recordResponse(
                    client.operation(), response, System.nanoTime() - client.intendedNanos());
        }
        client.onResponse(response);
        inFlight--;
        idleClients.add(client);
    }

    private void onFailure(LoadClient client, String kind, long now) {
        recordFailure(kind, client.intendedNanos());
        client.onFailure(now + BACKOFF_NANOS);
        inFlight--;
        clientsInBackoff.add(client);
    }

    private void checkBackoffsAndTimeouts(long now) {
        for (LoadClient ready = pollBackoffExpired(now);
                ready != null;
                ready = pollBackoffExpired(now)) {
            idleClients.add(ready);
        }
        if (now - nextTimeoutCheckNanos < 0) {
            return;
        }
        nextTimeoutCheckNanos = now + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_CHECK_MILLIS);
        for (LoadClient client : clients) {
            if (client.hasRequestInFlight() && now - client.sentNanos() > timeoutNanos) {
                onFailure(client, "no answer", now);
            }
        }
    }

    private @Nullable LoadClient pollBackoffExpired(long now) {
        LoadClient first = clientsInBackoff.peek();
        return first != null && now - first.backoffEndNanos() >= 0 ? clientsInBackoff.poll() : null;
    }

    /**
     * Counts a request for which no client was idle, because the servers did not keep up with the
     * rate.
     */
    private void onDropped(long intendedNanos) {
        recordFailure("not sent in time", intendedNanos);
    }

    private void recordFailure(String failure, long intendedNanos) {
        OperationStats stats = intervalStats.at(intendedNanos);
        if (stats != null) {
            stats.recordFailure(failure);
        }
    }

    private static String failureKind(IOException e) {
        return switch (e) {
            case ConnectException _, NoRouteToHostException _ -> "unreachable";
            case MalformedResponse _ -> "malformed answer";
            default -> "disconnected";
        };
    }
}
