package coterie.http.edge;

import coterie.console.UsageReport.Kind;
import coterie.http.protocol.ApiOperation;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.RequestRejectedException;
import coterie.http.usage.RejectedUse;
import coterie.http.usage.RequestMeter;
import coterie.http.usage.Use;
import coterie.node.admission.Lane;
import coterie.node.admission.Work;
import coterie.ring.Key;
import coterie.storage.memory.BatchingMailbox;
import coterie.storage.memory.Quota;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the single-key requests of a batch or a prefix delete, and delivers their results. Limits
 * and metrics apply to each as they would to a separate HTTP request. Those that can start at the
 * same time are admitted together. If the first group is shed, so is the whole request.
 *
 * <p>Confined to the exchange's event loop.
 *
 * @param <R> the type of a result
 */
public final class Subrequests<R extends Subrequests.Result> {

    /** The maximum number of requests that are in flight or wait for delivery. */
    public static final int MAX_OUTSTANDING_REQUESTS = 64;

    /**
     * The maximum while all of them are puts, whose results are small. More of them share a sync.
     */
    public static final int MAX_OUTSTANDING_PUTS = 128;

    /** The most requests that start together. */
    private static final int MAX_GROUP = 64;

    /** The properties of a result that metrics and limits need. */
    public interface Result {
        int status();

        @Nullable Problem problem();

        /** The size of the values that it holds. */
        long bytes();

        /** The size of the values that it returns to the client. */
        long valueBytes();

        /** How many siblings the key has, or 0 if that is unknown. */
        int siblingCount();
    }

    /** One request. */
    public interface Subrequest<R> {
        /** Null if the request names no valid key. */
        @Nullable Key key();

        ApiOperation operation();

        /** Null if the request is invalid or not allowed. */
        @Nullable Use use();

        /**
         * Starts the request. The listener is called once, on any thread.
         *
         * @throws RequestRejectedException if the request is invalid or not allowed
         */
        void start(long timeoutNanos, Consumer<R> listener);

        /** The result that reports this problem. */
        R failureResult(Problem problem);
    }

    /** The receiver of the results. */
    public interface Sink<R> {
        /**
         * Whether the sink can accept results. While it cannot, no request starts and no result is
         * delivered. Call {@link #resume} once it is ready again.
         */
        boolean isReady();

        /**
         * Whether results are delivered in the order of their requests, and requests for the same
         * key run sequentially. Otherwise no request waits for another.
         */
        default boolean isOrdered() {
            return true;
        }

        /** Receives the result of the request at this position. */
        void accept(int index, R result);

        /** Called when the remaining results are not ready yet. */
        default void flush() {}

        /** Called once, when all results are delivered or the client has disconnected. */
        void end();
    }

    private final class Slot {
        private final Subrequest<R> request;
        private final int index = requestCount++;
        private @Nullable Slot nextForKey;
        private @Nullable Group group;
        private long startedNanos;
        private @Nullable R result;

        Slot(Subrequest<R> request) {
            this.request = request;
        }
    }

    /** The requests that have started in one turn, which ends with the last of them. */
    private static final class Group {
        private final AdmissionControl.Turn turn;
        private int remaining;
        private long work;

        Group(AdmissionControl.Turn turn, int size) {
            this.turn = turn;
            this.remaining = size;
        }

        void onCompleted(long requestWork) {
            work += requestWork;
            if (--remaining == 0) {
                turn.end(work);
            }
        }
    }

    private final HttpExchange exchange;
    private final AdmissionControl admission;
    private final ReadinessGate gate;
    private final long timeoutNanos;
    private final Iterator<? extends Subrequest<R>> requests;
    private final Sink<R> sink;
    private final Quota requestQuota;
    private final Quota responseQuota;
    private final Queue<Slot> window = new ArrayDeque<>();
    private final Queue<Slot> startable = new ArrayDeque<>();
    private final Map<Key, Slot> lastSlotByKey = new HashMap<>();
    private final BatchingMailbox<Runnable> completions;

    /**
     * Whose share the groups use, if the request had a turn before. Otherwise their first key
     * decides.
     */
    private final @Nullable String bucket;

    private int requestCount;
    private int runningCount;
    private int outstandingPuts;
    private boolean isAwaitingTurn;
    private boolean isAdvancing;
    private boolean hasStarted;
    private boolean hasEnded;

    /**
     * @param timeoutNanos the timeout of each request, counted from its start
     * @param requests consumed lazily as the window has capacity; it may end early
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
        this.hasStarted = exchange.hasTurn();
        this.bucket = hasStarted ? exchange.telemetry().bucket() : null;
        if (exchange.telemetry().lane() == Lane.SCAN) {
            exchange.endTurn();
        }
        this.requestQuota = exchange.sender().quotas().requests();
        this.responseQuota = exchange.sender().quotas().bytesOut();
        this.completions = new BatchingMailbox<>(exchange::runOnEventLoop, this::completeAndResume);
    }

    /** Delivers the completed results and starts further requests, as far as the limits allow. */
    public void resume() {
        if (hasEnded || isAdvancing) {
            return;
        }
        // A failure here ends the response, and the quotas are then returned below.
        isAdvancing = true;
        exchange.runGuarded(this::advance);
        isAdvancing = false;
        // The first group has queued by now, so no new batch takes the room that this frees.
        exchange.endTurn(false);
        if (runningCount == 0 && (exchange.isDone() || window.isEmpty())) {
            hasEnded = true;
            window.stream().map(slot -> slot.result).forEach(this::release);
            exchange.runGuarded(sink::end);
        } else {
            exchange.runGuarded(sink::flush);
        }
    }

    private void advance() {
        for (Iterator<Slot> slots = window.iterator(); slots.hasNext() && canDeliverResults(); ) {
            Slot slot = slots.next();
            if (slot.result != null) {
                slots.remove();
                deliver(slot, slot.result);
            } else if (sink.isOrdered()) {
                break;
            }
        }
        while (window.size() < windowLimit() && requests.hasNext()) {
            enqueue(new Slot(requests.next()));
        }
        boolean hasProgressed = true;
        while (hasProgressed && !isAwaitingTurn && canDeliverResults() && !startable.isEmpty()) {
            int before = startable.size();
            requestTurn();
            hasProgressed = startable.size() < before;
        }
    }

    /** The group is formed only when it has its turn, so that it holds no quota while it waits. */
    private void requestTurn() {
        String closedReason = gate.closedReason();
        if (closedReason != null) {
            failNextGroup(MAX_GROUP, Problem.notReady(closedReason));
            return;
        }
        int count = Math.min(MAX_GROUP, startable.size());
        long knownWork = 0;
        Iterator<Slot> slots = startable.iterator();
        for (int i = 0; i < count; i++) {
            knownWork += workOf(slots.next(), 0);
        }
        Key first = startable.element().request.key();
        isAwaitingTurn = true;
        admission.admitGroup(
                admission
                .new Turn(
                        exchange,
                        count,
                        knownWork,
                        timeoutNanos,
                        hasStarted,
                        turn -> onAdmitted(turn, count),
                        () -> onShed(count)),
                bucket != null ? bucket : first == null ? "" : first.bucket());
    }

    private long workOf(Slot slot, long resultBytes) {
        Use use = slot.request.use();
        return Work.KEY + Work.ofBytes(resultBytes + (use == null ? 0 : use.writtenBytes()));
    }

    private void onAdmitted(AdmissionControl.Turn turn, int count) {
        isAwaitingTurn = false;
        hasStarted = true;
        List<Slot> slots = nextGroup(count);
        if (slots.isEmpty()) {
            turn.end(0);
            // Without this, nothing would notice a client that has left during the wait.
            if (exchange.isDone()) {
                resume();
            }
            return;
        }
        Group group = new Group(turn, slots.size());
        for (Slot slot : slots) {
            slot.group = group;
            slot.startedNanos -= timeoutNanos - turn.remainingNanos();
            start(slot, turn.remainingNanos());
        }
        resume();
    }

    private void onShed(int count) {
        isAwaitingTurn = false;
        if (hasStarted) {
            failNextGroup(count, Problem.beyondShare());
        } else {
            Use use = startable.element().request.use();
            exchange.telemetry().setUse(use != null ? use : RejectedUse.withoutBucket(Kind.WRITE));
            exchange.sendProblem(Problem.beyondShare());
        }
        resume();
    }

    private void failNextGroup(int count, Problem problem) {
        nextGroup(count).forEach(slot -> fail(slot, problem));
    }

    /** Takes the requests that can start now, and counts them as running. */
    private List<Slot> nextGroup(int count) {
        List<Slot> group = new ArrayList<>(count);
        long nowNanos = System.nanoTime();
        // One subrequest runs on the HTTP request's own quota, so at the limit a batch slows down
        // instead of failing.
        while (group.size() < count
                && !hasEnded
                && canDeliverResults()
                && !startable.isEmpty()
                && (runningCount == 0 || requestQuota.acquire(1) == null)) {
            runningCount++;
            startable.element().startedNanos = nowNanos;
            group.add(startable.remove());
        }
        return group;
    }

    private void deliver(Slot slot, R result) {
        ApiOperation operation = slot.request.operation();
        release(result);
        outstandingPuts -= operation == ApiOperation.PUT ? 1 : 0;
        Problem denial = operation == ApiOperation.GET ? exchange.recheckAccess() : null;
        sink.accept(slot.index, denial == null ? result : slot.request.failureResult(denial));
    }

    private int windowLimit() {
        return outstandingPuts == window.size() ? MAX_OUTSTANDING_PUTS : MAX_OUTSTANDING_REQUESTS;
    }

    private boolean canDeliverResults() {
        return !exchange.isDone() && sink.isReady();
    }

    private void enqueue(Slot slot) {
        window.add(slot);
        outstandingPuts += slot.request.operation() == ApiOperation.PUT ? 1 : 0;
        Key key = sink.isOrdered() ? slot.request.key() : null;
        Slot previous = key == null ? null : lastSlotByKey.put(key, slot);
        if (previous == null) {
            startable.add(slot);
        } else {
            previous.nextForKey = slot;
        }
    }

    private void start(Slot slot, long remainingNanos) {
        try {
            if (exchange.isDone()) {
                fail(slot, Problem.badRequest("the client has disconnected"));
            } else {
                exchange.requireAccess();
                slot.request.start(remainingNanos, result -> complete(slot, result));
            }
        } catch (RequestRejectedException e) {
            fail(slot, e.problem());
        } catch (RuntimeException e) {
            exchange.telemetry().logFailure(e);
            fail(slot, Problem.internal());
        }
    }

    private void fail(Slot slot, Problem problem) {
        complete(slot, slot.request.failureResult(problem));
    }

    /**
     * Called on any thread. The result's values count against the response quota until they are
     * delivered. A large result is rejected if that quota has no room for it.
     */
    private void complete(Slot slot, R result) {
        boolean isLarge = result.bytes() > HttpExchange.SMALL_RESPONSE_BYTES;
        Problem rejection =
                isLarge ? ClientQuotas.rejection(responseQuota.reserve(result.bytes(), 0)) : null;
        R finalResult = rejection == null ? result : slot.request.failureResult(rejection);
        if (!isLarge) {
            responseQuota.forceAcquire(result.bytes());
        }
        completions.post(() -> onCompleted(slot, finalResult));
    }

    /**
     * Resumes only once, so that the next requests start together, and can share their messages.
     */
    private void completeAndResume(List<Runnable> completed) {
        completed.forEach(exchange::runGuarded);
        resume();
    }

    private void onCompleted(Slot slot, R result) {
        if (--runningCount > 0) {
            requestQuota.release(1);
        }
        slot.result = result;
        if (slot.group != null) {
            slot.group.onCompleted(workOf(slot, result.bytes()));
        }
        Key key = slot.request.key();
        if (slot.nextForKey != null) {
            startable.add(slot.nextForKey);
        } else if (key != null && sink.isOrdered()) {
            lastSlotByKey.remove(key);
        }
        RequestMeter meter = exchange.meter();
        long nanos = System.nanoTime() - slot.startedNanos;
        meter.recordOperation(slot.request.operation(), result.status(), nanos);
        Use use = slot.request.use();
        if (use == null && result.status() == ProblemCode.OVERLOADED.status()) {
            boolean isRead = slot.request.operation() == ApiOperation.GET;
            use = RejectedUse.withoutBucket(isRead ? Kind.READ : Kind.WRITE);
        }
        if (use != null) {
            exchange.telemetry()
                    .recordUse(
                            use,
                            result.status(),
                            nanos,
                            result.valueBytes(),
                            result.siblingCount());
        }
        Problem problem = result.problem();
        if (problem != null) {
            meter.recordRejection(problem.code());
        }
    }

    private void release(@Nullable R result) {
        if (result != null) {
            responseQuota.release(result.bytes());
        }
    }
}
