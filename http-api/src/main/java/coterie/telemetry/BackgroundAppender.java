package coterie.telemetry;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.AsyncAppenderBase;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Logback's asynchronous appender, which never blocks a caller. In addition, it reports how many
 * lines it dropped and can be flushed without being stopped.
 */
final class BackgroundAppender extends AsyncAppenderBase<ILoggingEvent> {

    static final int MAX_QUEUED_LINES = 4_096;

    /** The part of the queue that only warnings, errors and audit lines may use. */
    static final int RESERVED_LINES = 1_024;

    private final Logger logger;

    /** Pending flushes, by the number of lines that must have been written. */
    private final Map<Long, CompletableFuture<@Nullable Void>> flushes = new TreeMap<>();

    private long queuedCount;
    private long writtenCount;
    private long droppedCount;

    private BackgroundAppender(LoggerContext context) {
        this.logger = context.getLogger(Logging.class);
    }

    /** Starts an appender that writes to the target, and has the target's name. */
    static BackgroundAppender wrap(Appender<ILoggingEvent> target, LoggerContext context) {
        BackgroundAppender appender = new BackgroundAppender(context);
        appender.setName(target.getName());
        appender.setContext(context);
        appender.setQueueSize(MAX_QUEUED_LINES);
        appender.setNeverBlock(true);
        Sink sink = appender.new Sink(target);
        sink.setContext(context);
        sink.start();
        appender.addAppender(sink);
        appender.start();
        return appender;
    }

    @Override
    protected void append(ILoggingEvent line) {
        line.prepareForDeferredProcessing();
        boolean isImportant =
                line.getLevel().isGreaterOrEqual(Level.WARN)
                        || line.getLoggerName().equals(Logging.AUDIT);
        synchronized (this) {
            if (getRemainingCapacity() > (isImportant ? 0 : RESERVED_LINES)) {
                queuedCount++;
                put(line);
            } else {
                droppedCount++;
            }
        }
    }

    /** Completes once all lines that were queued until now are written. */
    synchronized CompletableFuture<@Nullable Void> whenFlushed() {
        return writtenCount == queuedCount
                ? CompletableFuture.completedFuture(null)
                : flushes.computeIfAbsent(queuedCount, _ -> new CompletableFuture<>());
    }

    private synchronized long getAndResetDroppedCount() {
        long count = droppedCount;
        droppedCount = 0;
        return count;
    }

    private synchronized @Nullable CompletableFuture<@Nullable Void> recordWriteAndTakeFlush() {
        return flushes.remove(++writtenCount);
    }

    /** Runs on the appender's thread. */
    private final class Sink extends UnsynchronizedAppenderBase<ILoggingEvent> {

        private final Appender<ILoggingEvent> target;

        Sink(Appender<ILoggingEvent> target) {
            this.target = target;
        }

        @Override
        protected void append(ILoggingEvent line) {
            target.doAppend(line);
            long count = getAndResetDroppedCount();
            if (count > 0) {
                String notice = count + " log lines were dropped because the output was too slow";
                target.doAppend(
                        new LoggingEvent(Logger.FQCN, logger, Level.WARN, notice, null, null));
            }
            CompletableFuture<@Nullable Void> flush = recordWriteAndTakeFlush();
            if (flush != null) {
                flush.complete(null);
            }
        }
    }
}
