package coterie.http.edge;

import coterie.ring.Key;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the requests for single keys that one HTTP request contains, and delivers their results in
 * order. Each passes the load shedder, the limits and the metrics as if it had come alone. Requests
 * for the same key run one after the other.
 *
 * <p>Confined to the exchange's event loop.
 *
 * @param <R> the type of a result
 */
public final class Subrequests<R extends Subrequests.Result> {

    /** The maximum number of requests that are in flight or wait for delivery. */
    public static final int WINDOW = 64;

    /** What the metrics and limits must know of a result. */
    public interface Result {
        int status();

        @Nullable Problem problem();

        /** The size of the values that it holds. */
        long bytes();
    }

    /** One request. */
    public interface Subrequest<R> {
        /** Null if the request names no valid key. */
        @Nullable Key key();

        ApiOperation operation();

        /**
         * Starts the request. The listener is called once, on any thread.
         *
         * @throws RequestRejectedException if the request is invalid or not allowed
         */
        void start(long timeoutNanos, Consumer<R> listener);

        /** The result that reports this problem. */
        R failed(Problem problem);
    }

    /** The receiver of the results. */
    public interface Sink<R> {
        /** While this is false, nothing starts or is delivered. Call {@link #resume} afterwards. */
        boolean isReady();

        void accept(R result);

        /** Called once, when all results are delivered or the client has gone. */
        void end();
    }

    private final class Slot {
        private final Subrequest<R> request;
        private @Nullable Slot nextOfKey;
        private long startedNanos;
        private @Nullable R result;

        Slot(Subrequest<R> request) {
            this.request = request;
        }
    }

    private final HttpExchange exchange;
    private final AdmissionControl admission;
    private final ReadinessGate gate;
    private final long timeoutNanos;
    private final Iterator<? extends Subrequest<R>> requests;
    private final Sink<R> sink;
    private final Quota places;
    private final Quota responseBytes;
    private final Queue<Slot> window = new ArrayDeque<>();
    private final Queue<Slot> startable = new ArrayDeque<>();
    private final Map<Key, Slot> lastOfKey = new HashMap<>();
    private int running;
    private boolean hasEnded;

    /**
     * @param timeoutNanos of each request, counted from its start
     * @param requests is read only as the window has room, and may end early
     */
    public Subrequests(
            HttpExchange exchange,
            AdmissionControl admission,
            ReadinessGate gate,
            long timeoutNanos,
            Iterator<? extends Subrequest<R>> requests,
            Sink<R> sink) {
        this.exchange = exchange;
        this.admission = admission;
        this.gate = gate;
        this.timeoutNanos = timeoutNanos;
        this.requests = requests;
        this.sink = sink;
        this.places = exchange.client().share().requests();
        this.responseBytes = exchange.client().share().bytesOut();
    }

    /** Delivers and starts as much as is possible now. */
    public void resume() {
        if (hasEnded) {
            return;
        }
        // A failure here ends the response, and the quotas are then returned below.
        exchange.attempt(this::advance);
        if (running == 0 && (exchange.isOver() || window.isEmpty())) {
            hasEnded = true;
            window.stream().map(slot -> slot.result).forEach(this::release);
            exchange.attempt(sink::end);
        }
    }

    private void advance() {
        while (mayProceed() && !window.isEmpty()) {
            R result = window.element().result;
            if (result == null) {
                break;
            }
            Subrequest<R> delivered = window.remove().request;
            release(result);
            Problem loss = delivered.operation() == ApiOperation.GET ? exchange.lostAccess() : null;
            sink.accept(loss == null ? result : delivered.failed(loss));
        }
        while (window.size() < WINDOW && requests.hasNext()) {
            enqueue(new Slot(requests.next()));
        }
        // The HTTP request's own place covers one, so a batch slows down at the limit.
        while (mayProceed()
                && !startable.isEmpty()
                && (running == 0 || places.tryTake(1) == null)) {
            start(startable.remove());
        }
    }

    private boolean mayProceed() {
        return !exchange.isOver() && sink.isReady();
    }

    private void enqueue(Slot slot) {
        window.add(slot);
        Key key = slot.request.key();
        Slot previous = key == null ? null : lastOfKey.put(key, slot);
        if (previous == null) {
            startable.add(slot);
        } else {
            previous.nextOfKey = slot;
        }
    }

    private void start(Slot slot) {
        running++;
        slot.startedNanos = System.nanoTime();
        String closed = gate.closedBecause();
        if (closed != null) {
            fail(slot, Problem.notReady(closed));
        } else {
            admission.enter(
                    exchange,
                    timeoutNanos,
                    leftNanos -> admitted(slot, leftNanos),
                    () -> fail(slot, Problem.overloaded()));
        }
    }

    private void admitted(Slot slot, long leftNanos) {
        try {
            if (exchange.isOver()) {
                fail(slot, Problem.badRequest("the client has disconnected"));
            } else {
                exchange.requireAccess();
                slot.request.start(leftNanos, result -> complete(slot, result));
            }
        } catch (RequestRejectedException e) {
            fail(slot, e.problem());
        } catch (RuntimeException e) {
            exchange.report().failed(e);
            fail(slot, Problem.internal());
        }
    }

    private void fail(Slot slot, Problem problem) {
        complete(slot, slot.request.failed(problem));
    }

    /** Called on any thread. Values count against the limit from here until their delivery. */
    private void complete(Slot slot, R result) {
        boolean isLarge = result.bytes() > HttpExchange.SMALL_RESPONSE_BYTES;
        Problem rejection = isLarge ? responseBytes.tryTake(0) : null;
        R kept = rejection == null ? result : slot.request.failed(rejection);
        responseBytes.take(kept.bytes());
        exchange.onLoop(() -> completed(slot, kept));
    }

    private void completed(Slot slot, R result) {
        if (--running > 0) {
            places.giveBack(1);
        }
        slot.result = result;
        Key key = slot.request.key();
        if (slot.nextOfKey != null) {
            startable.add(slot.nextOfKey);
        } else if (key != null) {
            lastOfKey.remove(key);
        }
        RequestMeter meter = exchange.meter();
        meter.completed(
                slot.request.operation(), result.status(), System.nanoTime() - slot.startedNanos);
        Problem problem = result.problem();
        if (problem != null) {
            meter.rejected(problem.code());
        }
        resume();
    }

    private void release(@Nullable R result) {
        if (result != null) {
            responseBytes.giveBack(result.bytes());
        }
    }
}
