/**
 * Where logs and traces go: {@link Logging} and {@link Spans}. Only this package knows Logback and
 * OpenTelemetry.
 */
@NullMarked
package coterie.telemetry;

import org.jspecify.annotations.NullMarked;
