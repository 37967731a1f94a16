package coterie.cli.backup.store;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.function.LongSupplier;
import software.amazon.awssdk.retries.api.BackoffStrategy;

/**
 * Repeats requests during an outage of S3. The SDK's own retries are silent, have no time limit,
 * and do not cover the body of a download. Thread-safe.
 */
final class S3Retries {

    static final Duration MAX_OUTAGE = Duration.ofMinutes(10);

    private static final BackoffStrategy BACKOFF =
            BackoffStrategy.exponentialDelayWithoutJitter(
                    Duration.ofMillis(100), Duration.ofSeconds(15));

    private final LongSupplier nanos;
    private final Sleeper sleeper;

    /** Keeps the requests that clean up after a failure from waiting for the same outage again. */
    private volatile boolean hasGivenUp;

    interface Attempt<T> {
        T run() throws IOException;
    }

    interface Sleeper {
        void sleep(Duration time) throws InterruptedException;
    }

    S3Retries() {
        this(System::nanoTime, Thread::sleep);
    }

    S3Retries(LongSupplier nanos, Sleeper sleeper) {
        this.nanos = nanos;
        this.sleeper = sleeper;
    }

    /** Returns the first result, or throws the last failure. */
    <T> T run(String url, Attempt<T> request) throws IOException {
        long firstFailureNanos = 0;
        for (int attempt = 1; ; attempt++) {
            try {
                T result = request.run();
                hasGivenUp = false;
                return result;
            } catch (IOException | RuntimeException e) {
                if (hasGivenUp || !S3Problem.isTransient(e)) {
                    throw e;
                }
                if (attempt == 1) {
                    firstFailureNanos = nanos.getAsLong();
                }
                if (isLast(attempt, nanos.getAsLong() - firstFailureNanos)) {
                    hasGivenUp = true;
                    throw e;
                }
                System.err.println(
                        "coterie: warning: retrying " + url + ": " + S3Problem.reason(e));
                backOff(attempt);
            }
        }
    }

    private static boolean isLast(int attempt, long outageNanos) {
        return S3Clients.maxAttempts()
                .map(max -> attempt >= max)
                .orElse(outageNanos >= MAX_OUTAGE.toNanos());
    }

    private void backOff(int attempt) {
        try {
            sleeper.sleep(BACKOFF.computeDelay(attempt + 1));
        } catch (InterruptedException _) {
            hasGivenUp = true;
            throw new CancellationException("interrupted");
        }
    }
}
