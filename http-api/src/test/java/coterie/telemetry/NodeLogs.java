package coterie.telemetry;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.OutputStreamAppender;
import coterie.ring.output.LogsOnFailure;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.slf4j.LoggerFactory;

/**
 * Sends the logs of nodes in this process to {@link LogsOnFailure}. Nodes write to the file
 * descriptor of standard error, which replacing {@code System.err} does not affect.
 */
public final class NodeLogs implements BeforeAllCallback {

    @Override
    public synchronized void beforeAll(ExtensionContext context) {
        Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        if (LogsOnFailure.IS_ENABLED
                && root.getAppender("stderr")
                        instanceof OutputStreamAppender<ILoggingEvent> direct) {
            // Uses a new appender, because replacing the existing
            // appender's stream would close standard error.
            OutputStreamAppender<ILoggingEvent> buffered = new OutputStreamAppender<>();
            buffered.setContext(direct.getContext());
            buffered.setEncoder(direct.getEncoder());
            buffered.setOutputStream(LogsOnFailure.LOGS);
            buffered.start();
            root.detachAppender(direct);
            root.addAppender(buffered);
        }
    }
}
