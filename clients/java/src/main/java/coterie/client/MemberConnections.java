package coterie.client;

import java.io.InputStream;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Sends a client's requests to discovered addresses, each on a {@link MemberConnection} that has
 * confirmed the cluster, and keeps the idle connections. Thread-safe.
 */
final class MemberConnections {

    /** An idle connection is closed after one to two of these. */
    private static final Duration SWEEP_INTERVAL = Duration.ofSeconds(15);

    /** An address, and the cluster that is expected there. */
    record Destination(String url, String cluster) {}

    private final SSLContext tls;

    // The rest is guarded by this. The most recently used connection is the last.
    private final Map<Destination, Deque<MemberConnection>> idle = new HashMap<>();
    private boolean isSweepScheduled;
    private boolean isClosed;

    MemberConnections(SSLContext tls) {
        this.tls = tls;
    }

    /**
     * Runs an exchange on another thread, so that neither a name lookup nor a frozen node blocks
     * this one. Cancelling the result closes its connection.
     *
     * @param isStreamed whether the headers of a successful response complete the result. The
     *     caller must then close the body
     */
    CompletableFuture<HttpResponse<InputStream>> send(
            Destination destination,
            Callable<HttpRequest> request,
            RevocableBody body,
            boolean isStreamed) {
        CompletableFuture<HttpResponse<InputStream>> result = new CompletableFuture<>();
        AtomicReference<@Nullable MemberConnection> inUse = new AtomicReference<>();
        Threads.REQUESTS.execute(() -> {
            try {
                HttpRequest built = request.call();
                MemberConnection confirmed = takeIdle(destination);
                MemberConnection connection =
                        confirmed == null ? new MemberConnection() : confirmed;
                inUse.set(connection);
                if (result.isDone()) {
                    throw new CancellationException();
                }
                if (confirmed == null) {
                    connection.open(built.uri(), tls, destination.cluster());
                }
                Runnable onEnd =
                        () -> {
                            if (inUse.getAndSet(null) != null && connection.isOpen()) {
                                putBack(destination, connection);
                            }
                        };
                result.complete(
                        connection.exchange(built, body.beginTransmission(), isStreamed, onEnd));
            } catch (Exception | Error e) {
                closeIfHeld(inUse);
                result.completeExceptionally(e);
            }
        });
        var _ =
                result.whenComplete((_, failure) -> {
                    if (failure != null) {
                        closeIfHeld(inUse);
                    }
                });
        return result;
    }

    private static void closeIfHeld(AtomicReference<@Nullable MemberConnection> inUse) {
        MemberConnection connection = inUse.getAndSet(null);
        if (connection != null) {
            connection.close();
        }
    }

    private @Nullable MemberConnection takeIdle(Destination destination) {
        MemberConnection connection = pollIdle(destination);
        while (connection != null && !connection.isUsable()) {
            connection.close();
            connection = pollIdle(destination);
        }
        return connection;
    }

    private synchronized @Nullable MemberConnection pollIdle(Destination destination) {
        Deque<MemberConnection> connections = idle.get(destination);
        return connections == null ? null : connections.pollLast();
    }

    private synchronized void putBack(Destination destination, MemberConnection connection) {
        if (isClosed) {
            connection.close();
        } else {
            idle.computeIfAbsent(destination, _ -> new ArrayDeque<>()).addLast(connection);
            scheduleSweep();
        }
    }

    private void scheduleSweep() {
        if (!isSweepScheduled && !idle.isEmpty()) {
            isSweepScheduled = true;
            var _ = Threads.schedule(SWEEP_INTERVAL, this::sweep);
        }
    }

    private synchronized void sweep() {
        long oldestNanos = System.nanoTime() - SWEEP_INTERVAL.toNanos();
        for (Deque<MemberConnection> connections : idle.values()) {
            while (!connections.isEmpty()
                    && connections.getFirst().usedAtNanos() - oldestNanos < 0) {
                connections.removeFirst().close();
            }
        }
        idle.values().removeIf(Deque::isEmpty);
        isSweepScheduled = false;
        scheduleSweep();
    }

    /** Closes the idle connections now, and the others after their exchanges. */
    synchronized void close() {
        isClosed = true;
        idle.values().forEach(connections -> connections.forEach(MemberConnection::close));
        idle.clear();
    }
}
