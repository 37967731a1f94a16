package coterie.cli.api;

import coterie.replication.shard.Backoff;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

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

    void onResponse() {
        hasReachedNode = true;
    }

    boolean hasReachedNode() {
        return hasReachedNode;
    }

    void onSuccess() {
        successes.incrementAndGet();
    }

    /**
     * Begins a step.
     *
     * @param subject ends the message about each retry
     */
    public Attempts start(String subject) {
        return new Attempts(subject);
    }

    /** The attempts of one step. */
    public final class Attempts {

        private final String subject;
        private int failures;
        private long successesAtLastFailure;

        private Attempts(String subject) {
            this.subject = subject;
        }

        /** Pauses and returns true, unless the step has no attempt left. */
        public boolean awaitNext(RuntimeException failure) {
            // A cluster that rejects some steps and completes others is only busy.
            boolean isBusy =
                    failure instanceof ProblemException problem
                            && problem.isOverload()
                            && successes.get() > successesAtLastFailure;
            successesAtLastFailure = successes.get();
            if (hasGivenUp || (++failures >= MAX_ATTEMPTS && !isBusy)) {
                hasGivenUp = true;
                return false;
            }
            if (pausedSteps.getAndIncrement() == 0) {
                String code = failure instanceof UnreachableException ? "unreachable: " : "";
                System.err.println("retrying after " + code + failure.getMessage() + subject);
            }
            try {
                Thread.sleep(Duration.ofNanos(backoff.maxDelayNanos(failures - 1)));
                return true;
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
                return false;
            } finally {
                pausedSteps.decrementAndGet();
            }
        }
    }
}
