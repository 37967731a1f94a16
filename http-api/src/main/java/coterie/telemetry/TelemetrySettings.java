package coterie.telemetry;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * What a node tells of its work, and where.
 *
 * @param auditFile null where the audit log goes to standard error alone
 * @param traces where traces go, or null to leave that to the OTEL_* variables
 * @param isPercentGiven whether {@code tracedPercent} overrides OTEL_TRACES_SAMPLER
 */
public record TelemetrySettings(
        String level,
        boolean isJson,
        @Nullable Path auditFile,
        @Nullable String traces,
        int tracedPercent,
        boolean isPercentGiven) {}
