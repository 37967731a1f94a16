package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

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

    public <T> Transaction put(StrongBucket<T> bucket, Versioned<T> seen, T value) {
        byte[] bytes = bucket.codec().encode(value);
        entry(bucket, seen).put("contentType", bucket.codec().contentType()).put("base64", bytes);
        return this;
    }

    public <T> Transaction delete(StrongBucket<T> bucket, Versioned<T> seen) {
        entry(bucket, seen).put("delete", true);
        return this;
    }

    /** Names a key on which the decision rests, and which stays as it is. */
    public <T> Transaction check(StrongBucket<T> bucket, Versioned<T> seen) {
        entry(bucket, seen);
        return this;
    }

    private ObjectNode entry(StrongBucket<?> bucket, Versioned<?> seen) {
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
        return client.send(
                        Request.of("PUT", "/v1/transactions/" + id)
                                .withBody("application/json", document.toString().getBytes(UTF_8)),
                        commits++ > 0)
                .thenApply(response -> response.successful().json().path("version").asText());
    }
}
