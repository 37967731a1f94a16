package coterie.client;

import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A key's value and version, as returned by a read or write. Pass it to the next write.
 *
 * @param version the context of an ordinary key or the version of a strong key, or null if there is
 *     none
 * @param expiresAt when the value expires, or empty if it does not; for merged siblings, when the
 *     last of them does
 */
public record Versioned<T>(
        String key, Optional<T> value, @Nullable String version, Optional<Instant> expiresAt) {
    /** Creates one without an expiry. */
    public Versioned(String key, Optional<T> value, @Nullable String version) {
        this(key, value, version, Optional.empty());
    }
}
