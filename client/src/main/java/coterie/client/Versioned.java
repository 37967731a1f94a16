package coterie.client;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A key's value and version, as returned by a read or write. Pass it to the next write.
 *
 * @param version the context of an ordinary key or the version of a strong key, or null if there is
 *     none
 */
public record Versioned<T>(String key, Optional<T> value, @Nullable String version) {}
