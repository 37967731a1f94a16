package coterie.client;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A key's value and version, as returned by a read or write. Pass it to the next write.
 *
 * @param version the context of an ordinary key or the version of a strong key, or null if there is
 *     none
 */
public record Versioned<T>(String key, Optional<T> value, @Nullable String version) {

    /** Another component would break the record patterns of callers. */
    private static final WeakIdentityMap<Boolean> PARTIAL = new WeakIdentityMap<>();

    /**
     * Whether the call has read too few primaries. A read may then have missed writes, and after a
     * write, earlier values may reappear. Copies and {@link #equals} ignore it.
     */
    @JsonIgnore
    public boolean isPartial() {
        return PARTIAL.get(this) != null;
    }

    Versioned<T> markPartialIf(boolean isPartial) {
        if (isPartial) {
            PARTIAL.put(this, true);
        }
        return this;
    }
}
