package coterie.ring.output;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.PrintStream;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.opentest4j.TestAbortedException;

/**
 * Buffers standard error, where all logs go, and prints it only when a test fails. JUnit finds this
 * extension through the service loader; {@code -Dtests.quiet=false} turns it off. The logs include
 * those of classes that ran at the same time.
 */
public final class LogsOnFailure implements BeforeAllCallback, AfterEachCallback, AfterAllCallback {

    public static final boolean IS_ENABLED = !"false".equals(System.getProperty("tests.quiet"));

    private static final ExtensionContext.Namespace NAMESPACE =
            ExtensionContext.Namespace.create(LogsOnFailure.class);
    private static final int LIMIT_BYTES = 256 * 1024;
    private static final RecentOutput RECENT = new RecentOutput(LIMIT_BYTES);

    /** One stream for the life of the JVM, because loggers keep the stream that they first saw. */
    public static final PrintStream LOGS = new PrintStream(RECENT, true, UTF_8);

    @Override
    public void beforeAll(ExtensionContext context) {
        if (IS_ENABLED) {
            System.setErr(LOGS);
        }
        context.getStore(NAMESPACE).put(AtomicLong.class, new AtomicLong(RECENT.position()));
    }

    @Override
    public void afterEach(ExtensionContext context) {
        printIfFailed(context);
    }

    @Override
    public void afterAll(ExtensionContext context) {
        printIfFailed(context);
    }

    static String recentLogs() {
        return RECENT.since(0);
    }

    private static void printIfFailed(ExtensionContext context) {
        AtomicLong position =
                context.getStore(NAMESPACE)
                        .getOrDefault(AtomicLong.class, AtomicLong.class, new AtomicLong());
        String logs = RECENT.since(position.getAndSet(RECENT.position()));
        boolean hasFailed =
                context.getExecutionException()
                        .filter(thrown -> !(thrown instanceof TestAbortedException))
                        .isPresent();
        if (hasFailed && !logs.isEmpty()) {
            System.out.println(
                    "Logs of "
                            + context.getRequiredTestClass().getSimpleName()
                            + ", "
                            + context.getDisplayName()
                            + ":\n"
                            + logs);
        }
    }
}
