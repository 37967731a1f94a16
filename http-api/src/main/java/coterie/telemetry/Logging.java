package coterie.telemetry;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.JsonEncoder;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.TimeBasedRollingPolicy;
import ch.qos.logback.core.spi.ContextAwareBase;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

/**
 * Configures Logback in code, so that commands need not load an XML parser. Logs go to standard
 * error, because standard output is for the commands' results. If {@code
 * -Dlogback.configurationFile} is set, only that file applies.
 */
public final class Logging extends ContextAwareBase implements Configurator {

    /** The logger for administrative actions. It is independent of the log level. */
    public static final String AUDIT = "coterie.audit";

    /** The logger for changes of leaders, members, rings, leases and hints. */
    public static final String CLUSTER = "coterie.cluster";

    /** The key of the diagnostic context that names the node which wrote a line. */
    public static final String NODE_KEY = "node";

    /** Unlike the diagnostic context, it passes to all threads that a node starts. */
    private static final ThreadLocal<@Nullable String> NODE = new InheritableThreadLocal<>();

    private static final int AUDIT_RETENTION_DAYS = 400;

    /** The maximum wait for a blocked log output. */
    public static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(5);

    /** Short, because the other event loops keep running after an invariant was violated. */
    private static final Duration FATAL_FLUSH_TIMEOUT = Duration.ofSeconds(1);

    private static final List<BackgroundAppender> BACKGROUND_APPENDERS =
            new CopyOnWriteArrayList<>();

    /** Control characters are replaced, so that a client cannot forge log lines. */
    private static final String PATTERN =
            "%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} [%thread] %level %logger - "
                    + "%replace(%msg){'[\\x00-\\x1f\\x7f]', '?'}%replace( %mdc){'^ $', ''}%n";

    @Override
    public ExecutionStatus configure(LoggerContext context) {
        if (hasConfigurationFile()) {
            return ExecutionStatus.INVOKE_NEXT_IF_ANY;
        }
        Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        root.setLevel(Level.WARN);
        root.addAppender(standardError(context, false));
        context.getLogger("coterie").setLevel(Level.INFO);
        context.getLogger(AUDIT).setLevel(Level.INFO);
        // It warns when thousands of sockets are ready at once, although the kernel loses no event.
        context.getLogger("io.netty.channel.uring.IoUringIoHandler").setLevel(Level.ERROR);
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }

    private static boolean hasConfigurationFile() {
        return System.getProperty("logback.configurationFile") != null;
    }

    /**
     * Applies the settings, and makes logging asynchronous, so that a full pipe or a slow disk
     * cannot block an event loop. The process must call {@link #flush} before it exits.
     *
     * @throws IOException if the audit file cannot be written
     */
    public static void apply(TelemetrySettings settings) throws IOException {
        // OpenTelemetry logs through java.util.logging, which would print its own format.
        SLF4JBridgeHandler.removeHandlersForRootLogger();
        SLF4JBridgeHandler.install();
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        if (!hasConfigurationFile()) {
            setLevel(settings.level());
            if (settings.isJson()) {
                useJson();
            }
            Path audit = settings.auditFile();
            if (audit != null) {
                context.getLogger(AUDIT)
                        .addAppender(dailyRollingFile(context, audit, settings.isJson()));
            }
        }
        BACKGROUND_APPENDERS.addAll(BackgroundAppender.wrapAll(context, hasConfigurationFile()));
        // The default handler writes to standard error, so a thread that is awaited might never
        // end.
        Thread.setDefaultUncaughtExceptionHandler((thread, error) ->
                logFatal("the thread " + thread.getName() + " has failed", error));
    }

    /** Logs an error that may end the process, and waits briefly until it is written. */
    public static void logFatal(String message, Throwable error) {
        LoggerFactory.getLogger(Logging.class).error(message, error);
        whenFlushed(FATAL_FLUSH_TIMEOUT).join();
    }

    /**
     * Names the node in the lines of this thread, and of the threads that it creates from now on.
     */
    public static void setNodeOfThread(@Nullable String node) {
        NODE.set(node);
    }

    static @Nullable String nodeOfThread() {
        return NODE.get();
    }

    /** The number of lines that this process has dropped, summed over its outputs. */
    public static long droppedLines() {
        return BACKGROUND_APPENDERS.stream().mapToLong(BackgroundAppender::droppedLines).sum();
    }

    /** Completes once all that was logged until now is written, or after the timeout. */
    public static CompletableFuture<@Nullable Void> whenFlushed(Duration timeout) {
        return CompletableFuture.allOf(
                BACKGROUND_APPENDERS.stream()
                        .map(BackgroundAppender::whenFlushed)
                        .map(flush ->
                                flush.completeOnTimeout(
                                        null, timeout.toNanos(), TimeUnit.NANOSECONDS))
                        .toArray(CompletableFuture<?>[]::new));
    }

    /** Waits until all that was logged is written, but at most for {@link #FLUSH_TIMEOUT}. */
    public static void flush() {
        whenFlushed(FLUSH_TIMEOUT).join();
    }

    /** From now on standard error gets one JSON object per line. */
    public static void useJson() {
        if (!hasConfigurationFile()) {
            LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
            Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
            root.detachAppender("stderr");
            root.addAppender(standardError(context, true));
        }
    }

    /** Sets the minimum level of Coterie's own loggers. */
    public static void setLevel(String level) {
        ((Logger) LoggerFactory.getLogger("coterie")).setLevel(Level.toLevel(level));
    }

    private static Appender<ILoggingEvent> standardError(LoggerContext context, boolean isJson) {
        OutputStreamAppender<ILoggingEvent> appender = new OutputStreamAppender<>();
        appender.setName("stderr");
        appender.setContext(context);
        appender.setEncoder(Journal.withPriorities(encoder(context, isJson)));
        // A PrintStream swallows I/O errors, so logging resumes once a full disk has space again.
        appender.setOutputStream(
                new PrintStream(new FileOutputStream(FileDescriptor.err), true, UTF_8));
        appender.start();
        return appender;
    }

    private static Appender<ILoggingEvent> dailyRollingFile(
            LoggerContext context, Path file, boolean isJson) throws IOException {
        // Fails early if the file is not writable, which Logback would silently ignore.
        Files.newOutputStream(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND).close();
        RollingFileAppender<ILoggingEvent> appender = new RollingFileAppender<>();
        appender.setName("audit");
        appender.setContext(context);
        appender.setFile(file.toString());
        appender.setEncoder(encoder(context, isJson));
        TimeBasedRollingPolicy<ILoggingEvent> rollingPolicy = new TimeBasedRollingPolicy<>();
        rollingPolicy.setContext(context);
        rollingPolicy.setParent(appender);
        rollingPolicy.setFileNamePattern(file + ".%d");
        rollingPolicy.setMaxHistory(AUDIT_RETENTION_DAYS);
        rollingPolicy.start();
        appender.setRollingPolicy(rollingPolicy);
        appender.start();
        return appender;
    }

    private static Encoder<ILoggingEvent> encoder(LoggerContext context, boolean isJson) {
        Encoder<ILoggingEvent> encoder = isJson ? json() : text();
        encoder.setContext(context);
        encoder.start();
        return encoder;
    }

    private static Encoder<ILoggingEvent> text() {
        PatternLayoutEncoder text = new PatternLayoutEncoder();
        text.setPattern(PATTERN);
        text.setCharset(UTF_8);
        return text;
    }

    private static Encoder<ILoggingEvent> json() {
        JsonEncoder json = new JsonEncoder();
        json.setWithFormattedMessage(true);
        json.setWithMessage(false);
        json.setWithArguments(false);
        json.setWithContext(false);
        json.setWithSequenceNumber(false);
        json.setWithNanoseconds(false);
        return json;
    }
}
