package coterie.telemetry;

import static coterie.telemetry.BackgroundAppender.MAX_QUEUED_LINES;
import static coterie.telemetry.BackgroundAppender.RESERVED_LINES;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.AppenderBase;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class BackgroundAppenderTest {

    private static final class BlockedOutput extends AppenderBase<ILoggingEvent> {
        final CompletableFuture<Boolean> blocked = new CompletableFuture<>();
        final CompletableFuture<Boolean> released = new CompletableFuture<>();
        final List<String> lines = new ArrayList<>();

        @Override
        protected void append(ILoggingEvent line) {
            blocked.complete(true);
            released.join();
            lines.add(line.getFormattedMessage());
        }
    }

    @Test
    void fullQueueReservesCapacityForImportantLinesAndReportsDroppedLines() {
        LoggerContext context = new LoggerContext();
        context.setMDCAdapter(new LogbackMDCAdapter());
        BlockedOutput output = new BlockedOutput();
        output.start();
        Logger log = context.getLogger(Logger.ROOT_LOGGER_NAME);
        log.addAppender(output);
        BackgroundAppender appender = BackgroundAppender.wrapAll(context, false).getFirst();
        assertThat(BackgroundAppender.wrapAll(context, false)).isEmpty();
        log.info("first");
        output.blocked.join();

        for (int i = 0; i < MAX_QUEUED_LINES; i++) {
            log.info("info");
        }
        context.getLogger(Logging.AUDIT).info("audit");
        context.getLogger(Logging.CLUSTER).info("cluster");
        for (int i = 0; i < RESERVED_LINES; i++) {
            log.warn("warning");
        }
        for (int i = 0; i < BackgroundAppender.ERROR_LINES; i++) {
            log.error("error");
        }
        int dropped = RESERVED_LINES + BackgroundAppender.ERROR_LINES + 2;
        assertThat(appender.droppedLines()).isEqualTo(dropped);
        // A caller that stops waiting does not affect the next one.
        appender.whenFlushed().complete(null);
        var flushed = appender.whenFlushed();
        assertThat(flushed).isNotDone();
        output.released.complete(true);
        flushed.join();

        assertThat(output.lines)
                .hasSize(MAX_QUEUED_LINES + 2)
                .containsOnlyOnce(
                        "audit",
                        "cluster",
                        dropped + " log lines were dropped because the output was too slow")
                .endsWith("error");
        appender.stop();
    }
}
