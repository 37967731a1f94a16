package coterie.http.admin;

import coterie.http.edge.HttpExchange;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Takes one node through the steps of a cluster backup. One thread runs them all, because it owns
 * the snapshot. Each step is accepted only once and in its turn, so a delayed or repeated request
 * cannot pause the node again.
 */
final class BackupAttempt {

    /** The snapshot of a command that has died is released after this time. */
    static final Duration IDLE_TIMEOUT = Duration.ofSeconds(60);

    /** Longer than any pause, after which the attempt cannot succeed. */
    private static final Duration RESUME_TIMEOUT = Duration.ofSeconds(1);

    private static final long POLL_NANOS = Duration.ofMillis(100).toNanos();

    /** The requests that follow {@code prepare}. */
    enum Step {
        PAUSE,
        RESUME,
        DOWNLOAD
    }

    private final String id;
    private final Duration idleTimeout;

    private @Nullable Step awaitedStep;

    /** The request in progress, or null while the next one is awaited. */
    private @Nullable HttpExchange request;

    private boolean isCancelled;
    private boolean isDownloading;

    BackupAttempt(String id, HttpExchange prepareRequest, Duration idleTimeout) {
        this.id = id;
        this.request = prepareRequest;
        this.idleTimeout = idleTimeout;
    }

    String id() {
        return id;
    }

    /** Returns the request for the download, once the node has been paused and resumed. */
    HttpExchange takeSnapshot(PreparedBackup backup) throws IOException {
        var _ = respondAndAwait(backup, Step.PAUSE, idleTimeout);
        backup.pause();
        var _ = respondAndAwait(backup, Step.RESUME, RESUME_TIMEOUT);
        backup.resume();
        return respondAndAwait(backup, Step.DOWNLOAD, idleTimeout);
    }

    private synchronized HttpExchange respondAndAwait(
            PreparedBackup backup, Step step, Duration timeout) throws IOException {
        HttpExchange previous = request;
        if (previous != null && !isCancelled) {
            PreparedBackup.Status status = backup.status();
            request = null;
            awaitedStep = step;
            previous.runOnEventLoop(() -> previous.sendJson(200, status));
        }
        long deadline = System.nanoTime() + timeout.toNanos();
        try {
            while (request == null && !isCancelled) {
                TimeUnit.NANOSECONDS.timedWait(
                        this, Math.min(POLL_NANOS, deadline - System.nanoTime()));
                String abortCause = backup.abortCause();
                if (abortCause != null) {
                    isCancelled = true;
                    throw new BackupAbortedException(abortCause);
                }
                if (request == null && System.nanoTime() - deadline >= 0) {
                    isCancelled = true;
                }
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        HttpExchange next = request;
        if (next == null || isCancelled) {
            throw new IOException("the backup " + id + " was cancelled");
        }
        return next;
    }

    /** Returns false unless the attempt is waiting for this step. */
    synchronized boolean offer(Step step, HttpExchange exchange) {
        if (isCancelled || step != awaitedStep) {
            return false;
        }
        awaitedStep = null;
        request = exchange;
        isDownloading = step == Step.DOWNLOAD;
        notifyAll();
        return true;
    }

    /** Returns false if the download is in progress, which ends only with its connection. */
    synchronized boolean cancel() {
        isCancelled |= !isDownloading;
        notifyAll();
        return isCancelled;
    }

    /** Accepts no further step, and returns the request that still needs a response, if any. */
    synchronized @Nullable HttpExchange end() {
        isCancelled = true;
        return request;
    }
}
