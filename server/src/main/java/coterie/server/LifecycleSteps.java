package coterie.server;

import coterie.server.directory.StartException;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Waits, with a timeout, for the asynchronous steps of a node's start-up and shutdown. */
final class LifecycleSteps {

    static final Duration TIMEOUT = Duration.ofSeconds(20);

    private LifecycleSteps() {}

    /**
     * Returns the result of a start-up step.
     *
     * @param failureMessage the prefix of the exception's message if the step fails
     */
    static <T> T await(Future<T> step, String failureMessage) throws StartException {
        try {
            return step.toCompletionStage()
                    .toCompletableFuture()
                    .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new StartException(failureMessage + ": " + cause.getMessage(), cause);
        } catch (TimeoutException e) {
            throw new StartException(
                    failureMessage + ": timed out after " + TIMEOUT.toSeconds() + " s", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartException(failureMessage + ": interrupted", e);
        }
    }

    /** Waits for a shutdown step. Failures are only logged, so that shutdown continues. */
    static void awaitQuietly(Future<?> step) {
        try {
            step.toCompletionStage()
                    .toCompletableFuture()
                    .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            System.getLogger(LifecycleSteps.class.getName())
                    .log(System.Logger.Level.DEBUG, "while stopping", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
