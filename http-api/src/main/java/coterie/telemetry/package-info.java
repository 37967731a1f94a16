/**
 * Logs, metrics and traces: {@code Logging}, {@code Meters} and {@code Spans}. Only this package
 * depends on Logback and OpenTelemetry.
 *
 * <p>Standard error, the audit file and each appender of a Logback file have their own {@code
 * BackgroundAppender}. Appenders that Logback reloads because of {@code scan="true"} have none, and
 * so can block. The node waits for queued lines for up to 5 s when it exits, and for up to 1 s
 * before an administrative change or after a fatal error.
 */
@NullMarked
package coterie.telemetry;

import org.jspecify.annotations.NullMarked;
