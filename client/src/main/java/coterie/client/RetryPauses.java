package coterie.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;

/** The pauses between attempts. They are random, so that clients do not retry together. */
final class RetryPauses {

    /** With the pauses below, this allows about half a minute of contention. */
    private static final int MAX_CONFLICTS = 64;

    /** A request fails rather than wait longer for a {@code Retry-After}. */
    static final Duration MAX_RETRY_AFTER = Duration.ofMinutes(1);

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
                            ignored -> retryConflicts(attempt, conflicts + 1));
                });
    }

    static Duration min(Duration first, Duration second) {
        return first.compareTo(second) < 0 ? first : second;
    }
}
