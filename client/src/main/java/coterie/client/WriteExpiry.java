package coterie.client;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The expiry that a bucket's view gives to the values that it writes.
 *
 * @param ttl the time to live as the API takes it, or null
 * @param at the expiry time, or null
 */
record WriteExpiry(@Nullable String ttl, @Nullable Instant at) {
    static final WriteExpiry OF_BUCKET = new WriteExpiry(null, null);
    static final WriteExpiry NONE = new WriteExpiry("none", null);

    private static final String HEADER = "Coterie-Expires";
    private static final Duration MAX_TTL = Duration.ofDays(36_500);

    static WriteExpiry after(Duration ttl) {
        if (ttl.compareTo(Duration.ofSeconds(1)) < 0 || ttl.compareTo(MAX_TTL) > 0) {
            throw new IllegalArgumentException(
                    "the time to live is " + ttl + ", but must be from 1 s to 36,500 days");
        }
        return new WriteExpiry(ttl.toMillis() + "ms", null);
    }

    Request addTo(Request request) {
        return request.with("Coterie-TTL", ttl).with(HEADER, at == null ? null : at.toString());
    }

    void addTo(ObjectNode entry) {
        if (ttl != null) {
            entry.put("ttl", ttl);
        }
        if (at != null) {
            entry.put("expiresAt", at.toString());
        }
    }

    /**
     * The expiry of a written value. A node of version 0.2.0 ignores the headers without an error.
     */
    Optional<Instant> confirmedBy(Response response) {
        Optional<Instant> expiresAt = of(response.successful());
        if (expiresAt.isEmpty() && !equals(OF_BUCKET) && !equals(NONE)) {
            throw new CoterieException(
                    response.status(),
                    "unsupported",
                    "the value was stored without its expiry, because the node is too old",
                    true,
                    null);
        }
        return expiresAt;
    }

    static Optional<Instant> of(Response response) {
        return Optional.ofNullable(response.header(HEADER)).map(Instant::parse);
    }

    /** The new expiry after a touch, or empty if the key has no value. */
    static Optional<Instant> touched(Response response) {
        return response.isAbsent() ? Optional.empty() : of(response.successful());
    }
}
