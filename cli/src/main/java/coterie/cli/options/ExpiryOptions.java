package coterie.cli.options;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options for the expiry of a written value. The node validates them. */
public final class ExpiryOptions {
    @Option(
            names = "--ttl",
            paramLabel = "TIME",
            description =
                    "the time to live, 1s to 36500d; none never expires, and a write with keep retains the expiry")
    private @Nullable String ttl;

    @Option(
            names = "--expires",
            paramLabel = "WHEN",
            description = "the time of expiry, such as 2027-01-31T12:00:00Z")
    private @Nullable String expires;

    public boolean isSet() {
        return ttl != null || expires != null;
    }

    public void addTo(Map<String, String> headers) {
        ClientOptions.Consistency.putIfNotNull(headers, "Coterie-TTL", ttl);
        ClientOptions.Consistency.putIfNotNull(headers, "Coterie-Expires", expires);
    }
}
