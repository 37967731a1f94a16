package coterie.features.strong.transaction;

import coterie.cluster.api.Failure;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.environment.Backoff;
import coterie.cluster.environment.Environment;
import coterie.cluster.environment.Event;
import coterie.cluster.register.FencingToken;
import coterie.ring.Key;
import coterie.storage.memory.Quota;
import coterie.storage.memory.ReadWindow;
import coterie.storage.memory.Reservation;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A group of register requests that share one deadline. None of its callbacks runs after it has
 * ended.
 */
final class DeadlineScope {

    /** Limits how many keys are requested at once, because each reply may have megabytes. */
    private static final int MAX_CONCURRENCY = 16;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private static final Backoff RETRY_BACKOFF =
            new Backoff(20 * NANOS_PER_MILLI, 320 * NANOS_PER_MILLI);

    /**
     * A request's timeout is at most 95% of the scope's remaining time, so that its failure arrives
     * before the deadline.
     */
    private static final int RESPONSE_MARGIN_DIVISOR = 20;

    private final TransactionEnvironment context;
    private final long timeoutNanos;
    private final long deadline;
    private final Environment.Timer timer;
    private final Reservation memory;
    private final ReadWindow reads;
    private Failure timeoutCause = new Failure.NotReady("timed out between two steps");
    private int failures;

    /** Null unless the scope gives up under overload. */
    private @Nullable Runnable onOverloaded;

    private int consecutiveOverloads;

    private boolean hasEnded;

    /**
     * @param onTimeout receives the most recent cause of delay, if the deadline passes before
     *     {@link #end}
     */
    DeadlineScope(TransactionEnvironment context, long timeoutNanos, Consumer<Failure> onTimeout) {
        this.context = context;
        this.memory = new Reservation(context.memory());
        this.reads = new ReadWindow(context.memory());
        this.timeoutNanos = timeoutNanos;
        this.deadline = context.environment().nanos() + timeoutNanos;
        this.timer =
                context.environment()
                        .schedule(
                                timeoutNanos,
                                () -> {
                                    hasEnded = true;
                                    onTimeout.accept(timeoutCause);
                                });
    }

    /**
     * Ends the scope instead of retrying, once there is no memory for a value, or two full sets of
     * requests in a row have been shed.
     */
    void giveUpIfOverloaded(Runnable listener) {
        onOverloaded = listener;
    }

    void end() {
        hasEnded = true;
        timer.cancel();
    }

    /** Also counts the values of this scope that wait for its thread. */
    Reservation memory() {
        return memory;
    }

    boolean isOpen() {
        return !hasEnded;
    }

    long remainingNanos() {
        return deadline - context.environment().nanos();
    }

    void recordEvent(Event event) {
        context.events().recordEvent(event);
    }

    /** Records that another transaction holds the key, as the cause of a possible timeout. */
    void recordContention(Key key) {
        timeoutCause = new Failure.Contended(key);
    }

    /**
     * Sends a request once, with at most half of the scope's timeout, so that a stalled proposer
     * leaves time to try another.
     */
    void send(
            Key key,
            StrongRequest.Action action,
            @Nullable FencingToken fencingToken,
            Consumer<StrongOutcome> listener) {
        send(new StrongRequest(key, action, fencingToken, timeoutNanos / 2 + 1), listener);
    }

    /** Sends a request once, with its timeout capped at the scope's remaining time. */
    void send(StrongRequest request, Consumer<StrongOutcome> listener) {
        if (request.action() instanceof StrongRequest.Inspect) {
            reads.submit(onRead -> send(request, onRead, listener));
        } else {
            send(request, _ -> {}, listener);
        }
    }

    /**
     * @param onRead receives the size of the outcome, even if the scope has ended
     */
    private void send(
            StrongRequest request, LongConsumer onRead, Consumer<StrongOutcome> listener) {
        long remainingNanos = remainingNanos();
        // Timers stop while the machine is suspended, and the transaction record may have been
        // purged meanwhile, so check the clock too.
        if (hasEnded || remainingNanos <= 0) {
            onRead.accept(0);
            return;
        }
        long nanos =
                Math.min(
                        remainingNanos - remainingNanos / RESPONSE_MARGIN_DIVISOR,
                        request.timeoutNanos());
        context.requestSender()
                .accept(
                        request.withTimeout(nanos),
                        outcome -> handOver(request.action(), outcome, onRead, listener));
    }

    /**
     * Runs on the shard of the key. That shard may read hundreds of values before this one takes
     * the first from its mailbox, so they are counted while they wait.
     */
    private void handOver(
            StrongRequest.Action action,
            StrongOutcome outcome,
            LongConsumer onRead,
            Consumer<StrongOutcome> listener) {
        long bytes = outcome instanceof StrongOutcome.RawRegister raw ? raw.state().heapBytes() : 0;
        long heldBytes = bytes < Quota.MIN_POOLED_BYTES ? 0 : bytes;
        if (heldBytes > 0 && !memory.tryAdd(heldBytes)) {
            if (action instanceof StrongRequest.Inspect) {
                context.mailbox()
                        .post(() -> {
                            giveUp();
                            onRead.accept(bytes);
                            onOutcome(Failure.Overloaded.OVERLOADED, listener);
                        });
                return;
            }
            memory.add(heldBytes); // only a read can be reported as shed after it has run
        }
        context.mailbox()
                .post(() -> {
                    memory.release(heldBytes);
                    onRead.accept(bytes);
                    onOutcome(outcome, listener);
                });
    }

    private void giveUp() {
        if (!hasEnded && onOverloaded != null) {
            end();
            onOverloaded.run();
        }
    }

    private void onOutcome(StrongOutcome outcome, Consumer<StrongOutcome> listener) {
        if (outcome instanceof Failure.QuorumNotMet quorumNotMet && !isContendedAtDeadline()) {
            timeoutCause = quorumNotMet.withUnknownOutcome();
        } else if (outcome instanceof Failure failure && timeoutCause instanceof Failure.NotReady) {
            // Converted to NotReady, because the original failures would tell the client that
            // nothing was done.
            timeoutCause =
                    switch (failure) {
                        case Failure.NotReady notReady -> notReady;
                        case Failure.StorageFull _ ->
                                new Failure.NotReady("the disks of a key's replicas are full");
                        default -> new Failure.NotReady("a key's proposer is overloaded");
                    };
        }
        boolean isShed = outcome instanceof Failure shed && shed.isOverload();
        consecutiveOverloads = isShed ? consecutiveOverloads + 1 : 0;
        if (consecutiveOverloads > 2 * MAX_CONCURRENCY) {
            giveUp();
        }
        if (!hasEnded) {
            listener.accept(outcome);
        }
    }

    /**
     * Whether the scope has used up its time waiting for a contended key. A request then fails for
     * lack of time, which does not indicate a replica failure.
     */
    private boolean isContendedAtDeadline() {
        return timeoutCause instanceof Failure.Contended && remainingNanos() < NANOS_PER_MILLI;
    }

    /** Sends an idempotent request, and retries after each failure until the deadline. */
    void sendWithRetries(Key key, StrongRequest.Action action, Consumer<StrongOutcome> listener) {
        send(
                key,
                action,
                null,
                outcome -> {
                    if (outcome instanceof Failure) {
                        retry(() -> sendWithRetries(key, action, listener));
                    } else {
                        listener.accept(outcome);
                    }
                });
    }

    /** Runs the task after a backoff that grows with each failure. */
    void retry(Runnable task) {
        runAfterBackoff(RETRY_BACKOFF, failures++, task);
    }

    /** Runs the task after a pause, unless the scope has ended. */
    void runAfterBackoff(Backoff backoff, int previousAttempts, Runnable task) {
        Environment environment = context.environment();
        environment.schedule(
                backoff.jitteredDelayNanos(previousAttempts, environment.random()),
                () -> {
                    if (!hasEnded) {
                        task.run();
                    }
                });
    }

    /**
     * Runs an asynchronous step for each item, with limited concurrency.
     *
     * @param items must not be empty
     * @param step must run its second argument when it has finished
     */
    static <T> void forEachConcurrently(
            List<T> items, BiConsumer<T, Runnable> step, Runnable onDone) {
        Iterator<T> waiting = items.iterator();
        Runnable onItemDone =
                new Runnable() {
                    private int remainingItems = items.size();

                    @Override
                    public void run() {
                        if (--remainingItems == 0) {
                            onDone.run();
                        } else if (waiting.hasNext()) {
                            step.accept(waiting.next(), this);
                        }
                    }
                };
        for (int i = 0; i < MAX_CONCURRENCY && waiting.hasNext(); i++) {
            step.accept(waiting.next(), onItemDone);
        }
    }
}
