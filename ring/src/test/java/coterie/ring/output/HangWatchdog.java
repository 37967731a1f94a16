package coterie.ring.output;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Ends a JVM whose tests make no progress, and prints its logs and threads. JUnit's timeouts are
 * not enough: those on a class exclude its set-up and tear-down, and they only interrupt, which
 * does not end a deadlock.
 */
public final class HangWatchdog implements BeforeAllCallback, BeforeEachCallback {

    private static final long LIMIT_SECONDS = Long.getLong("tests.hang.seconds", 900);
    private static final ScheduledExecutorService TIMER =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofPlatform().daemon().name("hang-watchdog").factory());

    private static Future<?> deadline = CompletableFuture.completedFuture(null);

    @Override
    public void beforeAll(ExtensionContext context) {
        restart(context);
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        restart(context);
    }

    private static synchronized void restart(ExtensionContext context) {
        deadline.cancel(false);
        // These tests run for as long as their user chooses.
        if (context.getTags().contains("long") || System.getProperty("seeds") != null) {
            return;
        }
        String test = context.getUniqueId();
        deadline = TIMER.schedule(() -> reportAndHalt(test), LIMIT_SECONDS, TimeUnit.SECONDS);
    }

    private static void reportAndHalt(String test) {
        // The hanging test may have redirected the standard streams.
        PrintStream err = new PrintStream(new FileOutputStream(FileDescriptor.err), true, UTF_8);
        try {
            err.println(LogsOnFailure.recentLogs());
            Thread.getAllStackTraces()
                    .forEach((thread, frames) -> {
                        err.println(thread.getName() + " " + thread.getState());
                        Stream.of(frames).forEach(frame -> err.println("    at " + frame));
                    });
            err.println("No progress for " + LIMIT_SECONDS + " s after the start of " + test);
            ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
        } finally {
            Runtime.getRuntime().halt(1);
        }
    }
}
