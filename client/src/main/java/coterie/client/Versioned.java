package coterie.client;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a key held when it was read or written. Hand it back with the next write.
 *
 * @param version the context of an ordinary key, the version of a strong one; null where there is
 *     none
 */
public record Versioned<T>(String key, Optional<T> value, @Nullable String version) {}
