package coterie.replication.strong.transaction;

import coterie.replication.api.Failure;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.shard.Backoff;
import coterie.replication.shard.Environment;
import coterie.replication.shard.Event;
import coterie.replication.strong.register.FencingToken;
import coterie.ring.Key;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A group of register requests that share one deadline. None of its callbacks runs after it has
 * ended.
 */
final class DeadlineScope {

    /** So many keys are asked at once, since each may bring megabytes. */
    private static final int MAX_CONCURRENCY = 16;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private static final Backoff RETRY_BACKOFF =
            new Backoff(20 * NANOS_PER_MILLI, 320 * NANOS_PER_MILLI);

    /** A step gives up earlier by this share of the time, so that its reason arrives. */
    private static final int RESPONSE_MARGIN_DIVISOR = 20;

    private final TransactionEnvironment context;
    private final long timeoutNanos;
    private final long deadline;
    private final Environment.Timer timer;
    private Failure timeoutCause = new Failure.NotReady("timed out between two steps");
    private int failures;
    private boolean hasEnded;

    /**
     * @param onTimeout hears what was last in the way, if the time runs out before {@link #end}
     */
    DeadlineScope(TransactionEnvironment context, long timeoutNanos, Consumer<Failure> onTimeout) {
        this.context = context;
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

    void end() {
        hasEnded = true;
        timer.cancel();
    }

    long remainingNanos() {
        return deadline - context.environment().nanos();
    }

    void recordEvent(Event event) {
        context.events().recordEvent(event);
    }

    /** Notes that another transaction holds the key. */
    void recordContention(Key key) {
        timeoutCause = new Failure.Contended(key);
    }

    /**
     * Sends a request once, with half of the time at most, so that a proposer that stands still
     * leaves time for another.
     */
    void send(
            Key key,
            StrongRequest.Action action,
            @Nullable FencingToken fencingToken,
            Consumer<StrongOutcome> listener) {
        send(new StrongRequest(key, action, fencingToken, timeoutNanos / 2 + 1), listener);
    }

    /** Sends a request once, with no more time than the task has left. */
    void send(StrongRequest request, Consumer<StrongOutcome> listener) {
        long remainingNanos = remainingNanos();
        // Timers do not count a machine's sleep, after which an id may have been forgotten.
        if (hasEnded || remainingNanos <= 0) {
            return;
        }
        long nanos =
                Math.min(
                        remainingNanos - remainingNanos / RESPONSE_MARGIN_DIVISOR,
                        request.timeoutNanos());
        context.requestSender()
                .accept(request.withTimeout(nanos), outcome -> onOutcome(outcome, listener));
    }

    private void onOutcome(StrongOutcome outcome, Consumer<StrongOutcome> listener) {
        if (outcome instanceof Failure.QuorumNotMet quorumNotMet && !isContendedAtDeadline()) {
            timeoutCause = quorumNotMet.withUnknownOutcome();
        } else if (outcome instanceof Failure failure && timeoutCause instanceof Failure.NotReady) {
            // These are told in other words, since theirs say that nothing was done.
            timeoutCause =
                    switch (failure) {
                        case Failure.NotReady notReady -> notReady;
                        case Failure.StorageFull _ ->
                                new Failure.NotReady("the disks of a key's replicas are full");
                        default -> new Failure.NotReady("a key's proposer is overloaded");
                    };
        }
        if (!hasEnded) {
            listener.accept(outcome);
        }
    }

    /** The last step of a long wait has too little time to say anything about the replicas. */
    private boolean isContendedAtDeadline() {
        return timeoutCause instanceof Failure.Contended && remainingNanos() < NANOS_PER_MILLI;
    }

    /** Sends a repeatable request until it is answered. */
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

    /** Goes on after a failure. */
    void retry(Runnable task) {
        runAfterBackoff(RETRY_BACKOFF, failures++, task);
    }

    /** Goes on after a pause. */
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
     * Takes a step for each item, side by side.
     *
     * @param items at least one
     * @param step runs its second argument when it is over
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
