package coterie.config;

import java.net.URI;
import java.net.URISyntaxException;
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
        boolean isPercentGiven) {

    static TelemetrySettings read(SettingValues values) {
        String traces = values.sources().text(Setting.TRACES_ENDPOINT);
        if (traces != null && !isUrl(traces)) {
            values.refuse(
                    Setting.TRACES_ENDPOINT,
                    "is not an http:// or https:// URL with a host, port and path");
        }
        return new TelemetrySettings(
                values.word(Setting.LOG_LEVEL),
                values.word(Setting.LOG_FORMAT).equals("json"),
                values.path(Setting.LOG_AUDIT_FILE),
                traces,
                values.number(Setting.TRACES_PERCENT),
                values.sources().has(Setting.TRACES_PERCENT));
    }

    private static boolean isUrl(String text) {
        try {
            return text.matches("https?://.*") && new URI(text).getHost() != null;
        } catch (URISyntaxException _) {
            return false;
        }
    }
}
