package coterie.cli.backup;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Turns SIGTERM and SIGINT into an interrupt of the thread that created it, and delays the exit
 * until that thread has cleaned up and closed it.
 */
final class StopSignal implements AutoCloseable {

    /** Less than the 10 s after which Docker kills a process. */
    private static final Duration WORKSPACE_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration STORE_TIMEOUT = Duration.ofSeconds(20);

    private final Thread worker = Thread.currentThread();
    private final Thread hook = new Thread(this::stop, "stop-backup");
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile @Nullable BackupWorkspace workspace;
    private volatile boolean isReceived;

    StopSignal() {
        Runtime.getRuntime().addShutdownHook(hook);
    }

    /** For loops that never block. */
    static void throwIfInterrupted() {
        if (Thread.interrupted()) {
            throw new CancellationException("interrupted");
        }
    }

    /** Has the workspace deleted even if the thread is in a call that ignores interrupts. */
    void guard(BackupWorkspace workspace) {
        this.workspace = workspace;
    }

    boolean isReceived() {
        return isReceived;
    }

    private void stop() {
        isReceived = true;
        System.err.println("stopping, and removing unfinished files");
        worker.interrupt();
        try {
            if (!closed.await(WORKSPACE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)
                    && workspace != null) {
                workspace.close();
                if (!closed.await(STORE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)) {
                    System.err.println(
                            "coterie: warning: unfinished files may remain in the location");
                }
            }
        } catch (IOException | UncheckedIOException | InterruptedException e) {
            System.err.println("coterie: warning: unfinished files remain: " + e.getMessage());
        }
    }

    @Override
    public void close() {
        closed.countDown();
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException _) {
            // The process is already exiting.
        }
    }
}
