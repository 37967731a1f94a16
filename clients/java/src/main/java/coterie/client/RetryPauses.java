package coterie.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The pauses between attempts. They are random, so that clients do not retry together. */
final class RetryPauses {

    /** With the pauses below, this allows about half a minute of contention. */
    private static final int MAX_CONFLICTS = 64;

    /** A request fails rather than wait longer for a {@code Retry-After}. */
    static final Duration MAX_RETRY_AFTER = Duration.ofMinutes(1);

    /** For how long after its first failure a call with a record starts again. */
    private static final Duration RESTART_TIME = Duration.ofSeconds(30);

    private RetryPauses() {}

    /** The pause after a failed attempt, counted from 1. */
    static Duration afterFailure(int attempt) {
        long maxMillis = 25L << Math.min(attempt, 6);
        return Duration.ofMillis(ThreadLocalRandom.current().nextLong(maxMillis / 2, maxMillis));
    }

    /** Retries a read-modify-write operation while it fails because of concurrent writes. */
    static <T> CompletableFuture<T> retryConflicts(Supplier<CompletableFuture<T>> attempt) {
        return retryConflicts(attempt, 0);
    }

    private static <T> CompletableFuture<T> retryConflicts(
            Supplier<CompletableFuture<T>> attempt, int conflicts) {
        return Cancellation.recover(
                attempt.get(),
                failure -> {
                    if (conflicts == MAX_CONFLICTS
                            || !CoterieException.hasCode(failure, "precondition-failed")) {
                        return CompletableFuture.failedFuture(failure);
                    }
                    long millis =
                            ThreadLocalRandom.current().nextLong(8L << Math.min(conflicts, 7));
                    return Cancellation.compose(
                            Threads.pause(Duration.ofMillis(millis)),
                            _ -> retryConflicts(attempt, conflicts + 1));
                });
    }

    /**
     * Starts an idempotent call again after an unknown outcome or a transient failure.
     *
     * @param lastStep is not repeated, whatever its failure
     */
    static <T> CompletableFuture<T> restartAfterOutages(
            Supplier<CompletableFuture<T>> call, Function<T, CompletableFuture<T>> lastStep) {
        AtomicReference<@Nullable CoterieException> unknown = new AtomicReference<>();
        return Cancellation.recover(
                Cancellation.compose(restart(call, unknown, null), lastStep),
                failure -> {
                    CoterieException earlier = unknown.get();
                    if (earlier == null) {
                        return CompletableFuture.failedFuture(failure);
                    }
                    // The function's own exception would claim that nothing was written.
                    Throwable cause =
                            failure instanceof CompletionException ? failure.getCause() : failure;
                    throw cause instanceof CoterieException last
                            ? last.asUnknown()
                            : new CoterieException(
                                    earlier.status(),
                                    earlier.code(),
                                    earlier.detail(),
                                    true,
                                    cause);
                });
    }

    private static <T> CompletableFuture<T> restart(
            Supplier<CompletableFuture<T>> call,
            AtomicReference<@Nullable CoterieException> unknown,
            @Nullable Long firstFailureNanos) {
        return Cancellation.recover(
                call.get(),
                failure -> {
                    long nowNanos = System.nanoTime();
                    long sinceNanos = firstFailureNanos == null ? nowNanos : firstFailureNanos;
                    if (!(failure.getCause() instanceof CoterieException problem)
                            || !(problem.mayHaveApplied() || problem.isTransient())
                            || nowNanos - sinceNanos >= RESTART_TIME.toNanos()) {
                        return CompletableFuture.failedFuture(failure);
                    }
                    if (problem.mayHaveApplied()) {
                        unknown.set(problem);
                    }
                    long millis =
                            Math.max(
                                    min(problem.retryAfter(), MAX_RETRY_AFTER).toMillis(),
                                    ThreadLocalRandom.current().nextLong(500, 1_000));
                    return Cancellation.compose(
                            Threads.pause(Duration.ofMillis(millis)),
                            _ -> restart(call, unknown, sinceNanos));
                });
    }

    static Duration min(Duration first, Duration second) {
        return first.compareTo(second) < 0 ? first : second;
    }
}
