package coterie.cli.api;

import coterie.client.internal.AttemptTag;
import coterie.cluster.environment.Backoff;
import java.time.Duration;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The pauses with which a restore or an import outlasts overload and the restart of a node. The
 * concurrent steps of a command share one instance. Thread-safe.
 */
public final class Retries {

    /** A step fails after this many errors of the cluster. */
    public static final int MAX_ATTEMPTS = 6;

    public static final Backoff BACKOFF =
            new Backoff(Duration.ofSeconds(1).toNanos(), Duration.ofSeconds(15).toNanos());

    public static final String RESUME_ADVICE = "\nRun the command again to resume.";

    private final Backoff backoff;
    private final AtomicLong successes = new AtomicLong();
    private final AtomicInteger pausedSteps = new AtomicInteger();

    /** Once one step has failed, the command ends, and the others need not wait. */
    private volatile boolean hasGivenUp;

    private volatile boolean hasReachedNode;

    public Retries(Backoff backoff) {
        this.backoff = backoff;
    }

    /** Work that can be repeated. */
    public interface Step<T, E extends Exception> {
        T run() throws E;
    }

    void onResponse() {
        hasReachedNode = true;
    }

    /**
     * Sends one request until the cluster accepts it, so that it takes effect once.
     *
     * @param send gets the headers, with those that make a resend safe, and throws if it fails
     */
    <T> T resend(
            String method,
            String target,
            Map<String, String> headers,
            Function<Map<String, String>, T> send) {
        boolean isBatch = target.equals(ApiClient.BATCH_TARGET);
        // Without a request id, the increments of a map update would count twice.
        boolean isRepeatable =
                !method.equals("POST")
                        || isBatch
                        || headers.containsKey(ApiClient.REQUEST_ID_HEADER);
        AttemptTag tag = new AttemptTag(InstantSource.system());
        Map<String, String> named = new LinkedHashMap<>(headers);
        Step<T, RuntimeException> attempt =
                () -> {
                    if (!method.equals("GET") && target.startsWith("/v1/strong")) {
                        // All attempts keep the id of the first.
                        named.putIfAbsent(ApiClient.REQUEST_ID_HEADER, tag.withoutAge());
                    } else if (!method.equals("GET") && (isBatch || target.startsWith("/v1/kv"))) {
                        named.put(AttemptTag.HEADER, tag.withoutAge());
                    }
                    return send.apply(named);
                };
        return run(
                attempt,
                "",
                failure -> {
                    if (failure.isOverload()) {
                        return true;
                    }
                    tag.onUnknownOutcome();
                    // A wrong URL or certificate is reported at once.
                    return isRepeatable
                            && (failure instanceof UnreachableException
                                    ? hasReachedNode
                                    : failure.isTransient());
                });
    }

    /**
     * Returns the step's first result, or throws its last failure.
     *
     * @param subject ends the message about each retry
     */
    public <T, E extends Exception> T run(
            Step<T, E> step, String subject, Predicate<RequestException> mayRetry) throws E {
        long successesAtLastFailure = 0;
        for (int attempt = 1; ; attempt++) {
            try {
                T result = step.run();
                successes.incrementAndGet();
                return result;
            } catch (RequestException e) {
                if (!mayRetry.test(e)) {
                    throw e;
                }
                // A cluster that rejects some steps and completes others is only busy.
                boolean isBusy = e.isOverload() && successes.get() > successesAtLastFailure;
                successesAtLastFailure = successes.get();
                if (hasGivenUp || (attempt >= MAX_ATTEMPTS && !isBusy)) {
                    hasGivenUp = true;
                    throw e;
                }
                pause(e, subject, attempt);
            }
        }
    }

    /** An interrupt ends the step with its failure. */
    private void pause(RequestException failure, String subject, int attempt) {
        if (pausedSteps.getAndIncrement() == 0) {
            System.err.println("retrying after " + failure.describe() + subject);
        }
        try {
            Thread.sleep(Duration.ofNanos(backoff.maxDelayNanos(attempt - 1)));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw failure;
        } finally {
            pausedSteps.decrementAndGet();
        }
    }
}
