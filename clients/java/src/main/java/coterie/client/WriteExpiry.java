package coterie.client;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The expiry that a bucket's view gives to the values that it writes.
 *
 * @param ttl the time to live as the API takes it, or null
 * @param expiresAt the expiry time, or null
 */
record WriteExpiry(@Nullable String ttl, @Nullable Instant expiresAt) {
    static final WriteExpiry BUCKET_DEFAULT = new WriteExpiry(null, null);
    static final WriteExpiry NONE = new WriteExpiry("none", null);
    static final WriteExpiry KEEP = new WriteExpiry("keep", null);

    private static final String HEADER = "Coterie-Expires";
    static final Duration MAX_TTL = Duration.ofDays(36_500);

    static WriteExpiry after(Duration ttl) {
        if (ttl.compareTo(Duration.ofSeconds(1)) < 0 || ttl.compareTo(MAX_TTL) > 0) {
            throw new IllegalArgumentException(
                    "the time to live is " + ttl + ", but must be from 1 s to 36,500 days");
        }
        return new WriteExpiry(ttl.toMillis() + "ms", null);
    }

    /**
     * Keeps the expiry of a value that was read, or its lack of one. A new key gets the default.
     */
    static WriteExpiry keeping(boolean exists, Optional<Instant> expiresAt) {
        return expiresAt
                .map(time -> new WriteExpiry(null, time))
                .orElse(exists ? NONE : BUCKET_DEFAULT);
    }

    /** When a value that is written now expires. It is empty for the bucket's default. */
    Optional<Instant> time() {
        return ttl != null && ttl.endsWith("ms")
                ? Optional.of(Instant.now().plusMillis(Long.parseLong(ttl.replace("ms", ""))))
                : Optional.ofNullable(expiresAt);
    }

    Request addTo(Request request) {
        return request.with("Coterie-TTL", ttl)
                .with(HEADER, expiresAt == null ? null : expiresAt.toString());
    }

    void addTo(ObjectNode entry) {
        if (ttl != null) {
            entry.put("ttl", ttl);
        }
        if (expiresAt != null) {
            entry.put("expiresAt", expiresAt.toString());
        }
    }

    private static Optional<Instant> parseHeader(Response response) {
        return Optional.ofNullable(response.header(HEADER)).map(Instant::parse);
    }

    /**
     * The expiry that a read or a touch reports. If there are siblings, the latest expiry counts.
     */
    static Optional<Instant> reportedExpiry(Response response) {
        if (response.status() != 300) {
            return response.isAbsent() ? Optional.empty() : parseHeader(response.successful());
        }
        Instant latest = Instant.MIN;
        for (JsonNode sibling : response.json().path("siblings")) {
            if (sibling.has("contentType")) {
                Instant expiresAt =
                        sibling.has("expiresAt")
                                ? Instant.parse(sibling.get("expiresAt").asString())
                                : Instant.MAX;
                latest = expiresAt.isAfter(latest) ? expiresAt : latest;
            }
        }
        return Optional.of(latest).filter(Instant.MAX::isAfter);
    }
}
