package coterie.http.edge;

import io.netty.channel.EventLoop;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Admits key requests at the rate that their event loop can sustain, and sheds the rest. */
public final class AdmissionControl {

    private final RequestMeter meter;
    private final Map<EventLoop, LoadShedder> shedders = new ConcurrentHashMap<>();

    public AdmissionControl(RequestMeter meter) {
        this.meter = meter;
    }

    /**
     * Lets a request begin when its loop can bear it.
     *
     * @param body released where the request does not begin: it is rejected, its client has gone
     *     meanwhile, or the node fails on it; null where it has none
     * @param begin takes the nanoseconds that it has
     */
    public void enter(
            HttpExchange exchange,
            long timeoutNanos,
            @Nullable BodyReader body,
            LongConsumer begin) {
        enter(
                exchange,
                timeoutNanos,
                leftNanos -> begin(exchange, body, () -> begin.accept(leftNanos)),
                () -> {
                    BodyReader.releaseIfAny(body);
                    exchange.problem(Problem.overloaded());
                });
    }

    /** Calls either {@code begin} or {@code shed}, now or in a later turn of the loop. */
    void enter(HttpExchange exchange, long timeoutNanos, LongConsumer begin, Runnable shed) {
        shedders.computeIfAbsent(exchange.context().nettyEventLoop(), LoadShedder::of)
                .enter(
                        timeoutNanos,
                        begin,
                        () -> {
                            meter.wasShed();
                            shed.run();
                        });
    }

    private static void begin(HttpExchange exchange, @Nullable BodyReader body, Runnable begin) {
        if (exchange.isOver()) {
            BodyReader.releaseIfAny(body);
            exchange.abandon();
            return;
        }
        exchange.attempt(() -> {
            try {
                begin.run();
            } catch (RuntimeException | Error e) {
                BodyReader.releaseIfAny(body);
                throw e;
            }
        });
    }
}
