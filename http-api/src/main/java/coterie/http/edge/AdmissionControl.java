package coterie.http.edge;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.EventExecutor;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Admits key requests at the rate that their event loop can sustain, and sheds the rest. */
public final class AdmissionControl {

    private final RequestMeter meter;
    private final Map<EventLoop, LoadShedder> shedders = new ConcurrentHashMap<>();

    public AdmissionControl(Vertx vertx, RequestMeter meter) {
        this.meter = meter;
        // A shedder notices only the freezes after its creation.
        for (EventExecutor loop : ((VertxInternal) vertx).nettyEventLoopGroup()) {
            shedders.computeIfAbsent((EventLoop) loop, LoadShedder::of);
        }
    }

    /** Replaces the clock that measures waits and freezes. For tests. */
    void setClock(LongSupplier nanoClock) {
        shedders.replaceAll((loop, _) -> LoadShedder.of(loop, nanoClock));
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
                timeoutNanos,
                remainingNanos -> start(exchange, body, () -> onAdmitted.accept(remainingNanos)),
                () -> {
                    BodyReader.releaseIfAny(body);
                    exchange.sendProblem(Problem.overloaded());
                });
    }

    /**
     * Calls either {@code onAdmitted} or {@code onShed}, now or in a later iteration of the event
     * loop.
     */
    void admit(HttpExchange exchange, long timeoutNanos, LongConsumer onAdmitted, Runnable onShed) {
        shedders.computeIfAbsent(exchange.context().nettyEventLoop(), LoadShedder::of)
                .onArrival(
                        timeoutNanos,
                        onAdmitted,
                        () -> {
                            meter.recordShed();
                            onShed.run();
                        });
    }

    private static void start(
            HttpExchange exchange, @Nullable BodyReader body, Runnable onAdmitted) {
        if (exchange.isDone()) {
            BodyReader.releaseIfAny(body);
            exchange.abandon();
            return;
        }
        exchange.runGuarded(() -> {
            try {
                onAdmitted.run();
            } catch (RuntimeException | Error e) {
                BodyReader.releaseIfAny(body);
                throw e;
            }
        });
    }
}
