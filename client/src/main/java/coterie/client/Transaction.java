package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A set of changes to strong keys that commit atomically, provided that no key has changed since it
 * was read. Not thread-safe.
 */
public final class Transaction {

    private final Coterie client;
    private final String id = UUID.randomUUID().toString();
    private final ObjectNode document = DocumentCodec.JSON.createObjectNode();
    private int commits;

    Transaction(Coterie client) {
        this.client = client;
    }

    /** Adds a write of a key that must still be as it was seen. */
    public <T> Transaction put(StrongBucket<T> bucket, Versioned<T> seen, T value) {
        return write(bucket, seen, bucket.codec().encode(value));
    }

    /** Adds a delete of a key that must still be as it was seen. */
    public <T> Transaction delete(StrongBucket<T> bucket, Versioned<T> seen) {
        return write(bucket, seen, null);
    }

    /**
     * @param value null to delete the key
     */
    Transaction write(StrongBucket<?> bucket, Versioned<?> seen, byte @Nullable [] value) {
        ObjectNode entry = entry(bucket, seen);
        if (value == null) {
            entry.put("delete", true);
        } else {
            entry.put("contentType", bucket.codec().contentType()).put("base64", value);
            bucket.expiry().addTo(entry);
        }
        return this;
    }

    /** Adds a key that is not written, but must still be as it was seen. */
    public <T> Transaction check(StrongBucket<T> bucket, Versioned<T> seen) {
        entry(bucket, seen);
        return this;
    }

    ObjectNode entry(StrongBucket<?> bucket, Versioned<?> seen) {
        ObjectNode entry = bucket.entry(seen.key());
        document.withArray("keys").add(entry);
        return seen.version() == null
                ? entry.put("ifAbsent", true)
                : entry.put("ifVersion", seen.version());
    }

    /**
     * Returns the version of all that it wrote. For ten minutes it may be called again, and has the
     * same outcome.
     */
    public CompletableFuture<String> commit() {
        Request request =
                Request.of("PUT", "/v1/transactions/" + id)
                        .withBody("application/json", document.toString().getBytes(UTF_8));
        return (commits++ > 0
                        ? client.send(request, RequestDispatcher.Mode.SENT_BEFORE)
                        : client.send(request))
                .thenApply(response -> response.successful().json().path("version").asText());
    }
}
