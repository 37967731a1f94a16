package coterie.telemetry;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings of logs, traces and metrics.
 *
 * @param auditFile null if the audit log goes only to standard error
 * @param tracesEndpoint the endpoint for traces, or null to use the OTEL_* variables
 * @param isTracedPercentSet whether {@code tracedPercent} overrides OTEL_TRACES_SAMPLER
 * @param meteredBuckets the buckets and tables that have metrics of their own
 */
public record TelemetrySettings(
        String level,
        boolean isJson,
        @Nullable Path auditFile,
        @Nullable String tracesEndpoint,
        int tracedPercent,
        boolean isTracedPercentSet,
        List<String> meteredBuckets) {}
