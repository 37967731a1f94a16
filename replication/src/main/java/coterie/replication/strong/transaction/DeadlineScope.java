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
    private static final int MAX_AT_ONCE = 16;

    private static final long MILLI = 1_000_000;

    private static final Backoff RETRIES = new Backoff(20 * MILLI, 320 * MILLI);

    /** A step gives up earlier by this share of the time, so that its reason arrives. */
    private static final int RESPONSE_SHARE = 20;

    private final TransactionEnvironment site;
    private final long timeoutNanos;
    private final long deadline;
    private final Environment.Timer timer;
    private Failure hindrance = new Failure.NotReady("timed out between two steps");
    private int failures;
    private boolean hasEnded;

    /**
     * @param expired hears what was last in the way, if the time runs out before {@link #end}
     */
    DeadlineScope(TransactionEnvironment site, long timeoutNanos, Consumer<Failure> expired) {
        this.site = site;
        this.timeoutNanos = timeoutNanos;
        this.deadline = site.environment().nanos() + timeoutNanos;
        this.timer =
                site.environment()
                        .after(
                                timeoutNanos,
                                () -> {
                                    hasEnded = true;
                                    expired.accept(hindrance);
                                });
    }

    void end() {
        hasEnded = true;
        timer.cancel();
    }

    long remainingNanos() {
        return deadline - site.environment().nanos();
    }

    void happened(Event event) {
        site.events().happened(event);
    }

    /** Notes that another transaction holds the key. */
    void waitsAt(Key key) {
        hindrance = new Failure.Contended(key);
    }

    /**
     * Sends a request once, with half of the time at most, so that a proposer that stands still
     * leaves time for another.
     */
    void ask(
            Key key,
            StrongRequest.Action action,
            @Nullable FencingToken fence,
            Consumer<StrongOutcome> listener) {
        ask(new StrongRequest(key, action, fence, timeoutNanos / 2 + 1), listener);
    }

    /** Sends a request once, with no more time than the task has left. */
    void ask(StrongRequest request, Consumer<StrongOutcome> listener) {
        long left = remainingNanos();
        // Timers do not count a machine's sleep, after which an id may have been forgotten.
        if (hasEnded || left <= 0) {
            return;
        }
        long nanos = Math.min(left - left / RESPONSE_SHARE, request.timeoutNanos());
        site.registers().accept(request.within(nanos), outcome -> heard(outcome, listener));
    }

    private void heard(StrongOutcome outcome, Consumer<StrongOutcome> listener) {
        if (outcome instanceof Failure.QuorumNotMet missed && !isCutShort()) {
            hindrance = missed.withUnknownOutcome();
        } else if (outcome instanceof Failure failure && hindrance instanceof Failure.NotReady) {
            // These are told in other words, since theirs say that nothing was done.
            hindrance =
                    switch (failure) {
                        case Failure.NotReady why -> why;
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
    private boolean isCutShort() {
        return hindrance instanceof Failure.Contended && remainingNanos() < MILLI;
    }

    /** Sends a repeatable request until it is answered. */
    void insist(Key key, StrongRequest.Action action, Consumer<StrongOutcome> listener) {
        ask(
                key,
                action,
                null,
                outcome -> {
                    if (outcome instanceof Failure) {
                        retry(() -> insist(key, action, listener));
                    } else {
                        listener.accept(outcome);
                    }
                });
    }

    /** Goes on after a failure. */
    void retry(Runnable next) {
        pause(RETRIES, failures++, next);
    }

    /** Goes on after a pause. */
    void pause(Backoff backoff, int earlier, Runnable next) {
        Environment environment = site.environment();
        environment.after(
                backoff.nanos(earlier, environment.random()),
                () -> {
                    if (!hasEnded) {
                        next.run();
                    }
                });
    }

    /**
     * Takes a step for each item, side by side.
     *
     * @param items at least one
     * @param step runs its second argument when it is over
     */
    static <T> void forEach(List<T> items, BiConsumer<T, Runnable> step, Runnable done) {
        Iterator<T> waiting = items.iterator();
        Runnable over =
                new Runnable() {
                    private int left = items.size();

                    @Override
                    public void run() {
                        if (--left == 0) {
                            done.run();
                        } else if (waiting.hasNext()) {
                            step.accept(waiting.next(), this);
                        }
                    }
                };
        for (int i = 0; i < MAX_AT_ONCE && waiting.hasNext(); i++) {
            step.accept(waiting.next(), over);
        }
    }
}
