/**
 * Logs, metrics and traces: {@code Logging}, {@code Meters} and {@code Spans}. Only this package
 * depends on Logback and OpenTelemetry.
 */
@NullMarked
package coterie.telemetry;

import org.jspecify.annotations.NullMarked;
