package coterie.client;

import static coterie.client.RetryPauses.min;

import coterie.client.RequestDispatcher.Mode;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Repeats the step of a watch, a feed or a lock, through transient errors, until it has a result or
 * the caller's time is up. It then fails with the last error.
 */
final class WaitingCall<T> {

    static final Duration UNLIMITED = ChronoUnit.FOREVER.getDuration();

    /** The longest wait that a node allows for one request. */
    static final Duration MAX_NODE_WAIT = Duration.ofSeconds(50);

    private final BiFunction<Request, CallPlan, CompletableFuture<Response>> send;
    private final Transport transport;
    private final Duration limit;
    private final long startNanos = System.nanoTime();
    private final CompletableFuture<T> result = new CompletableFuture<>();
    private volatile boolean mayHaveApplied;

    /**
     * @param limit zero for a single step
     */
    WaitingCall(
            BiFunction<Request, CallPlan, CompletableFuture<Response>> send,
            Transport transport,
            Duration limit) {
        this.send = send;
        this.transport = transport;
        this.limit = limit;
    }

    /** Sends a request that waits at the node for the time that is left, up to a maximum. */
    CompletableFuture<Response> poll(Duration maxWait, Function<Duration, Request> request) {
        Request first = request.apply(nodeWait(maxWait));
        return send.apply(
                first,
                limit.isZero() || maxWait.isZero()
                        ? CallPlan.of(first)
                        : CallPlan.of(first, Mode.UNQUEUED)
                                .polling(new CallPlan.LongPoll(() -> nodeWait(maxWait), request)));
    }

    private Duration nodeWait(Duration maxWait) {
        return min(timeLeft(), maxWait);
    }

    private Duration timeLeft() {
        Duration left =
                limit.minusMillis(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
        return left.isNegative() ? Duration.ZERO : left;
    }

    /**
     * @param step returns empty to be run again at once
     */
    CompletableFuture<T> repeat(Supplier<CompletableFuture<Optional<T>>> step) {
        CompletableFuture<Optional<T>> first = step.get();
        if (!limit.isZero()) {
            transport.failOnClose(result);
        }
        await(first, step, 0);
        return result;
    }

    /** Uses callbacks, because a chain of composed futures would grow with the number of steps. */
    private void await(
            CompletableFuture<Optional<T>> current,
            Supplier<CompletableFuture<Optional<T>>> step,
            int failures) {
        Cancellation.propagate(result, current);
        var _ =
                current.whenComplete((value, failure) -> {
                    if (failure != null) {
                        onFailure(failure, step, failures);
                    } else if (value.isPresent()) {
                        result.complete(value.get());
                    } else {
                        runAfter(Duration.ZERO, step, 0);
                    }
                });
    }

    private void runAfter(
            Duration pause, Supplier<CompletableFuture<Optional<T>>> step, int failures) {
        if (!result.isDone()) {
            await(Cancellation.compose(Threads.pause(pause), _ -> step.get()), step, failures);
        }
    }

    private void onFailure(
            Throwable failure, Supplier<CompletableFuture<Optional<T>>> step, int earlierFailures) {
        if (!(failure.getCause() instanceof CoterieException problem)) {
            result.completeExceptionally(failure);
            return;
        }
        if (problem.mayHaveApplied()) {
            mayHaveApplied = true;
        }
        Duration timeLeft = timeLeft();
        if (timeLeft.isZero() || !(problem.isTransient() || problem.isLockConflict())) {
            result.completeExceptionally(
                    mayHaveApplied ? new CompletionException(problem.asUnknown()) : failure);
            return;
        }
        int failures = problem.isTransient() ? earlierFailures + 1 : 0;
        Duration pause =
                min(problem.retryAfter(), RetryPauses.MAX_RETRY_AFTER)
                        .plus(RetryPauses.afterFailure(failures));
        if (pause.compareTo(timeLeft) < 0) {
            runAfter(pause, step, failures);
        } else {
            runAfter(timeLeft, () -> CompletableFuture.failedFuture(failure), failures);
        }
    }
}
