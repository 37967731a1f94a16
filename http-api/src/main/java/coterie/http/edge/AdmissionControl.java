package coterie.http.edge;

import coterie.cluster.membership.ClusterView;
import coterie.http.protocol.Problem;
import coterie.http.usage.RequestMeter;
import io.netty.channel.EventLoop;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Admits key requests at the rate that their event loop can sustain, and sheds the rest. */
public final class AdmissionControl {

    private final RequestMeter meter;
    private final Map<EventLoop, LoadShedder> shedders = new ConcurrentHashMap<>();

    private final ClusterView cluster;
    private volatile LongSupplier nanoClock = System::nanoTime;

    public AdmissionControl(ClusterView cluster, RequestMeter meter) {
        this.cluster = cluster;
        this.meter = meter;
    }

    /** Replaces the clock that measures waits. For tests. */
    void setClock(LongSupplier clock) {
        nanoClock = clock;
        shedders.clear();
    }

    /**
     * Starts a request once its event loop has capacity, or rejects it as overloaded.
     *
     * @param body released if the request is rejected, its client has disconnected, or starting it
     *     throws; null if the request has no body
     * @param onAdmitted receives the remaining timeout in nanoseconds
     */
    public void admit(
            HttpExchange exchange,
            long timeoutNanos,
            @Nullable BodyReader body,
            LongConsumer onAdmitted) {
        admit(
                exchange,
                1,
                timeoutNanos,
                remainingNanos -> start(exchange, body, onAdmitted, remainingNanos),
                () -> {
                    BodyReader.releaseIfAny(body);
                    exchange.sendProblem(Problem.overloaded());
                });
    }

    /**
     * Admits a group of this many requests. Calls either {@code onAdmitted} or {@code onShed}, now
     * or in a later iteration of the event loop.
     */
    void admit(
            HttpExchange exchange,
            int count,
            long timeoutNanos,
            LongConsumer onAdmitted,
            Runnable onShed) {
        LoadShedder shedder = shedderOf(exchange);
        Runnable shed =
                () -> {
                    meter.recordShed(count);
                    onShed.run();
                };
        if (cluster.mayHaveBacklog()) {
            // The poll reveals a disconnect behind the request. Such a client may long have
            // continued at another node, and its old write would undo its newer ones.
            shedder.afterNextPoll(() -> {
                if (!exchange.isDone() && exchange.client().hasUnreportedDisconnect()) {
                    onShed.run();
                } else {
                    shedder.admit(count, timeoutNanos, onAdmitted, shed);
                }
            });
        } else {
            shedder.admit(count, timeoutNanos, onAdmitted, shed);
        }
    }

    /** Starts a read of a request that counts as a watcher, or rejects it as overloaded. */
    public void admitWatch(HttpExchange exchange, long timeoutNanos, LongConsumer onAdmitted) {
        shedderOf(exchange)
                .admitWatch(
                        exchange.watchersOnNode(),
                        timeoutNanos,
                        remainingNanos -> start(exchange, null, onAdmitted, remainingNanos),
                        () -> {
                            meter.recordShed(1);
                            exchange.sendProblem(Problem.overloaded());
                        });
    }

    private LoadShedder shedderOf(HttpExchange exchange) {
        return shedders.computeIfAbsent(
                exchange.eventLoop(), loop -> LoadShedder.of(loop, nanoClock));
    }

    private static void start(
            HttpExchange exchange,
            @Nullable BodyReader body,
            LongConsumer onAdmitted,
            long remainingNanos) {
        if (exchange.isDone()) {
            BodyReader.releaseIfAny(body);
            exchange.abandon();
            return;
        }
        try {
            onAdmitted.accept(remainingNanos);
        } catch (Throwable failure) {
            BodyReader.releaseIfAny(body);
            exchange.handleFailure(failure);
        }
    }
}
