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
     * An empty value does not imply a delete, because a codec may decode a stored value as null.
     */
    private static final WeakIdentityMap<Boolean> DELETED = new WeakIdentityMap<>();

    /**
     * Whether the call has read too few primaries. A read may then have missed writes, and after a
     * write, earlier values may reappear. That takes a sloppy quorum or R + W &le; N: otherwise the
     * call fails. Copies and {@link #equals} ignore it.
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

    Versioned<T> markDeletedIf(boolean isDeleted) {
        if (isDeleted && version != null) {
            DELETED.put(this, true);
        }
        return this;
    }

    /**
     * The version for a compare-and-set, or null if the strong key must be absent. A delete has a
     * version, but no condition matches it.
     */
    @Nullable String expectedVersion() {
        return value.isEmpty() && DELETED.get(this) != null ? null : version;
    }
}
