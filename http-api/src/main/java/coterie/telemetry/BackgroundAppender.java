package coterie.telemetry;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.AsyncAppenderBase;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;

/**
 * Logback's asynchronous appender, which never blocks a caller. In addition, it reports how many
 * lines it dropped and can be flushed without being stopped.
 */
final class BackgroundAppender extends AsyncAppenderBase<ILoggingEvent> {

    static final int MAX_QUEUED_LINES = 4_096;

    /** The part of the queue that only warnings, errors, audit and cluster lines may use. */
    static final int RESERVED_LINES = 1_024;

    /** The part of that reserve that only errors may use, so that a fatal one finds room. */
    static final int ERROR_LINES = 64;

    private final Logger logger;
    private final boolean keepsCaller;

    /** Pending flushes, oldest first. */
    private final Deque<Flush> flushes = new ArrayDeque<>();

    private long queuedCount;
    private long writtenCount;
    private long droppedCount;

    private record Flush(long lineCount, CompletableFuture<@Nullable Void> done) {}

    private BackgroundAppender(LoggerContext context, boolean keepsCaller) {
        this.logger = context.getLogger(Logging.class);
        this.keepsCaller = keepsCaller;
    }

    /**
     * Puts a queue and a thread before each appender that has none yet.
     *
     * @param keepsCaller whether a layout may print the calling method, which is costly to find
     */
    static List<BackgroundAppender> wrapAll(LoggerContext context, boolean keepsCaller) {
        IdentityHashMap<Appender<ILoggingEvent>, BackgroundAppender> wrappers =
                new IdentityHashMap<>();
        for (Logger logger : context.getLoggerList()) {
            List<Appender<ILoggingEvent>> targets = new ArrayList<>();
            logger.iteratorForAppenders().forEachRemaining(targets::add);
            targets.removeIf(BackgroundAppender.class::isInstance);
            for (Appender<ILoggingEvent> target : targets) {
                logger.addAppender(
                        wrappers.computeIfAbsent(target, _ -> wrap(target, context, keepsCaller)));
                logger.detachAppender(target);
            }
        }
        return List.copyOf(wrappers.values());
    }

    private static BackgroundAppender wrap(
            Appender<ILoggingEvent> target, LoggerContext context, boolean keepsCaller) {
        BackgroundAppender appender = new BackgroundAppender(context, keepsCaller);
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
        captureThreadState(line);
        synchronized (this) {
            if (getRemainingCapacity() > capacityDeniedTo(line)) {
                queuedCount++;
                put(line);
            } else {
                droppedCount++;
            }
        }
    }

    private void captureThreadState(ILoggingEvent line) {
        String node = Logging.nodeOfThread();
        boolean addsNode = node != null && MDC.get(Logging.NODE_KEY) == null;
        try (var _ = addsNode ? MDC.putCloseable(Logging.NODE_KEY, node) : null) {
            line.prepareForDeferredProcessing();
        }
        if (keepsCaller) {
            var _ = line.getCallerData();
        }
    }

    private static int capacityDeniedTo(ILoggingEvent line) {
        if (line.getLevel().isGreaterOrEqual(Level.ERROR)) {
            return 0;
        }
        boolean isImportant =
                line.getLevel().isGreaterOrEqual(Level.WARN)
                        || line.getLoggerName().equals(Logging.AUDIT)
                        || line.getLoggerName().equals(Logging.CLUSTER);
        return isImportant ? ERROR_LINES : RESERVED_LINES;
    }

    /** Completes once all lines that were queued until now are written. */
    synchronized CompletableFuture<@Nullable Void> whenFlushed() {
        if (writtenCount == queuedCount) {
            return CompletableFuture.completedFuture(null);
        }
        // Flushes that timed out would pile up for as long as the output is blocked.
        flushes.removeIf(flush -> flush.done().isDone());
        flushes.add(new Flush(queuedCount, new CompletableFuture<>()));
        return flushes.getLast().done();
    }

    synchronized long droppedLines() {
        return droppedCount;
    }

    private synchronized List<Flush> recordWriteAndTakeFlushes() {
        writtenCount++;
        List<Flush> due = new ArrayList<>();
        while (!flushes.isEmpty() && flushes.getFirst().lineCount() <= writtenCount) {
            due.add(flushes.removeFirst());
        }
        return due;
    }

    /** Runs on the appender's thread. */
    private final class Sink extends UnsynchronizedAppenderBase<ILoggingEvent> {

        private final Appender<ILoggingEvent> target;
        private long reportedDrops;

        Sink(Appender<ILoggingEvent> target) {
            this.target = target;
        }

        @Override
        protected void append(ILoggingEvent line) {
            target.doAppend(line);
            long count = droppedLines() - reportedDrops;
            reportedDrops += count;
            if (count > 0) {
                String notice = count + " log lines were dropped because the output was too slow";
                target.doAppend(
                        new LoggingEvent(Logger.FQCN, logger, Level.WARN, notice, null, null));
            }
            recordWriteAndTakeFlushes().forEach(flush -> flush.done().complete(null));
        }

        @Override
        public void stop() {
            super.stop();
            target.stop();
        }
    }
}
