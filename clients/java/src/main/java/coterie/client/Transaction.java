package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ObjectNode;

/**
 * A set of changes to strong keys that commit atomically, provided that no key has changed since it
 * was read. The commit has the options of all its buckets, such as a fence. Not thread-safe.
 */
public final class Transaction {

    private ClientView client;
    private final String id = UUID.randomUUID().toString();
    private final ObjectNode document = DocumentCodec.JSON.createObjectNode();
    private int commitAttempts;

    Transaction(ClientView client) {
        this.client = client;
    }

    /** Adds a write of a key that must still have the previously read version. */
    public <T> Transaction put(StrongBucket<T> bucket, Versioned<T> previous, T value) {
        return write(bucket, previous, bucket.codec().encodeReplacing(previous, value));
    }

    /** Adds a delete of a key that must still have the previously read version. */
    public <T> Transaction delete(StrongBucket<T> bucket, Versioned<T> previous) {
        return write(bucket, previous, null);
    }

    /**
     * @param value null to delete the key
     */
    Transaction write(StrongBucket<?> bucket, Versioned<?> previous, @Nullable StoredValue value) {
        ObjectNode entry = addEntry(bucket, previous);
        if (value == null) {
            entry.put("delete", true);
        } else {
            entry.put("contentType", value.contentType()).put("base64", value.bytes());
            bucket.expiry().addTo(entry);
        }
        return this;
    }

    /** Adds a key that is not written, but must still have the previously read version. */
    public <T> Transaction check(StrongBucket<T> bucket, Versioned<T> previous) {
        addEntry(bucket, previous);
        return this;
    }

    ObjectNode addEntry(StrongBucket<?> bucket, Versioned<?> previous) {
        client = client.including(bucket.client());
        ObjectNode entry = bucket.newJsonEntry(previous.key());
        document.withArray("keys").add(entry);
        return previous.expectedVersion() == null
                ? entry.put("ifAbsent", true)
                : entry.put("ifVersion", previous.version());
    }

    /**
     * Commits the transaction, and returns the new version of the written keys. A repeated call
     * within ten minutes has the same outcome.
     */
    public CompletableFuture<String> commit() {
        Request request =
                Request.of("PUT", "/v1/transactions/" + id)
                        .withBody("application/json", document.toString().getBytes(UTF_8));
        CompletableFuture<Response> sent =
                commitAttempts++ > 0
                        ? client.send(request, RequestDispatcher.Mode.SENT_BEFORE)
                        : client.send(request);
        return Cancellation.write(
                Cancellation.map(sent, response -> response.document().path("version").asString()));
    }
}
