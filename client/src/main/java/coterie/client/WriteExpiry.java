package coterie.client;

import com.fasterxml.jackson.databind.JsonNode;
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
     * Returns the response to a write, unless it has failed or lost its expiry. A node of version
     * 0.2.0 ignores the headers without an error.
     */
    Response confirmed(Response response) {
        if (of(response.successful()).isEmpty() && !equals(OF_BUCKET) && !equals(NONE)) {
            throw new CoterieException(
                    response.status(),
                    "unsupported",
                    "the value was stored without its expiry, because the node is too old",
                    true,
                    null);
        }
        return response;
    }

    private static Optional<Instant> of(Response response) {
        return Optional.ofNullable(response.header(HEADER)).map(Instant::parse);
    }

    /** The expiry that a read or a touch reports. Of siblings, it is that of the last to expire. */
    static Optional<Instant> reported(Response response) {
        if (response.status() != 300) {
            return response.isAbsent() ? Optional.empty() : of(response.successful());
        }
        Instant last = Instant.MIN;
        for (JsonNode sibling : response.json().path("siblings")) {
            if (sibling.has("contentType")) {
                Instant at =
                        sibling.has("expiresAt")
                                ? Instant.parse(sibling.get("expiresAt").asText())
                                : Instant.MAX;
                last = at.isAfter(last) ? at : last;
            }
        }
        return Optional.of(last).filter(Instant.MAX::isAfter);
    }
}
