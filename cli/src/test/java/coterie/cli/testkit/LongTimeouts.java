package coterie.cli.testkit;

import org.junit.jupiter.api.extension.Extension;

/**
 * Lengthens the default request timeout of nodes and commands, which a busy machine exceeds. A test
 * that expects a request to time out gives that request a short timeout.
 */
public final class LongTimeouts implements Extension {

    private static final String PROPERTY = "coterie.internal.timeout-ms";
    private static final String MILLIS = "30000";

    /** Has the same effect on a child process. */
    static final String JAVA_OPTION = "-D" + PROPERTY + "=" + MILLIS;

    /** JUnit loads this service before the first test. */
    public LongTimeouts() {
        System.setProperty(PROPERTY, MILLIS);
    }
}
