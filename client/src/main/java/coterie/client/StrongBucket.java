package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the strong keys of one bucket. Each write has a unique request id, so it is
 * safely retried if its response is lost.
 */
public final class StrongBucket<T> {

    /** How often {@link #update} loses to other writers before it fails. */
    private static final int MOST_CONFLICTS = 32;

    private final Coterie client;
    private final String name;
    private final Codec<T> codec;

    StrongBucket(Coterie client, String name, Codec<T> codec) {
        this.client = client;
        this.name = name;
        this.codec = codec;
    }

    public CompletableFuture<Versioned<T>> get(String key) {
        return client.send(request("GET", key))
                .thenApply(response ->
                        versioned(
                                key,
                                response.isAbsent()
                                        ? null
                                        : codec.decode(response.successful().body()),
                                response));
    }

    /** Reads the keys at one moment; the list is in their order. */
    public CompletableFuture<List<Versioned<T>>> snapshot(String... keys) {
        ObjectNode document = DocumentCodec.JSON.createObjectNode();
        for (String key : keys) {
            document.withArray("keys").add(entry(key));
        }
        return client.send(
                        Request.of("POST", "/v1/snapshot")
                                .withBody("application/json", document.toString().getBytes(UTF_8)))
                .thenApply(response -> {
                    List<Versioned<T>> all = new ArrayList<>();
                    for (Versioned<byte[]> one :
                            DocumentCodec.entries(response.successful().body())) {
                        all.add(
                                new Versioned<>(
                                        keys[all.size()],
                                        one.value().map(codec::decode),
                                        one.version()));
                    }
                    return all;
                });
    }

    /** Writes whatever is there. */
    public CompletableFuture<Versioned<T>> put(String key, T value) {
        return write(request("PUT", key), key, value);
    }

    /**
     * Writes if the key is as it was seen; else it fails with the code {@code precondition-failed}.
     */
    public CompletableFuture<Versioned<T>> put(Versioned<T> seen, T value) {
        return write(ifUnchanged("PUT", seen), seen.key(), value);
    }

    public CompletableFuture<Versioned<T>> delete(String key) {
        return write(request("DELETE", key), key, null);
    }

    /** Deletes if the key is as it was seen. */
    public CompletableFuture<Versioned<T>> delete(Versioned<T> seen) {
        return write(ifUnchanged("DELETE", seen), seen.key(), null);
    }

    /** Changes the value atomically. The function runs again whenever another writer came first. */
    public CompletableFuture<Versioned<T>> update(String key, Function<Optional<T>, T> change) {
        return update(key, change, 0);
    }

    private CompletableFuture<Versioned<T>> update(
            String key, Function<Optional<T>, T> change, int conflicts) {
        return get(key).thenCompose(read -> put(read, change.apply(read.value())))
                .exceptionallyCompose(failure ->
                        conflicts < MOST_CONFLICTS
                                        && failure.getCause() instanceof CoterieException problem
                                        && problem.code().equals("precondition-failed")
                                ? RequestDispatcher.pause(conflicts / 4)
                                        .thenCompose(paused -> update(key, change, conflicts + 1))
                                : CompletableFuture.failedFuture(failure));
    }

    public CompletableFuture<KeyPage> keys(String prefix, @Nullable String after) {
        return KeyPage.read(client, "/v1/strong/" + Request.escape(name), prefix, after);
    }

    private Request ifUnchanged(String method, Versioned<T> seen) {
        Request request = request(method, seen.key());
        return seen.version() == null
                ? request.with("If-None-Match", "*")
                : request.with("If-Match", '"' + seen.version() + '"');
    }

    private CompletableFuture<Versioned<T>> write(Request request, String key, @Nullable T value) {
        Request whole =
                request.method().equals("DELETE")
                        ? request
                        : request.withBody(
                                codec.contentType(), codec.encode(Objects.requireNonNull(value)));
        return client.send(whole.with("Coterie-Request-Id", UUID.randomUUID().toString()))
                .thenApply(response -> versioned(key, value, response.successful()));
    }

    private Versioned<T> versioned(String key, @Nullable T value, Response response) {
        // A proxy may have put W/ before the tag.
        String tag = response.header("ETag");
        return new Versioned<>(
                key, Optional.ofNullable(value), tag == null ? null : tag.replaceAll("^W/|\"", ""));
    }

    private Request request(String method, String key) {
        return Request.of(method, "/v1/strong/" + Request.escape(name) + "/" + Request.escape(key));
    }

    ObjectNode entry(String key) {
        return DocumentCodec.JSON
                .createObjectNode()
                .put("bucket", name)
                .put("key", DocumentCodec.key(key));
    }

    Codec<T> codec() {
        return codec;
    }
}
