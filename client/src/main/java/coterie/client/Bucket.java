package coterie.client;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the ordinary keys of one bucket. A read merges the siblings, and the next write
 * replaces them.
 */
public final class Bucket<T> {

    private static final String CONTEXT = "Coterie-Context";

    private final Coterie client;
    private final String path;
    private final Codec<T> codec;
    private final BinaryOperator<T> merge;

    Bucket(Coterie client, String name, Codec<T> codec, BinaryOperator<T> merge) {
        this.client = client;
        this.path = "/v1/kv/" + Request.escape(name);
        this.codec = codec;
        this.merge = merge;
    }

    /** A value wins over a delete that did not know of it. */
    public CompletableFuture<Versioned<T>> get(String key) {
        return client.send(request("GET", key))
                .thenApply(response ->
                        new Versioned<>(
                                key,
                                siblings(response).map(codec::decode).reduce(merge),
                                response.header(CONTEXT)));
    }

    private static Stream<byte[]> siblings(Response response) {
        if (response.isAbsent()) {
            return Stream.empty();
        }
        byte[] body = response.successful().body();
        return response.status() == 300
                ? DocumentCodec.entries(body).stream().flatMap(sibling -> sibling.value().stream())
                : Stream.of(body);
    }

    /**
     * Reads the key, and replaces what was read. What others write meanwhile stays, and is merged
     * by the next read.
     */
    public CompletableFuture<Versioned<T>> update(String key, Function<Optional<T>, T> change) {
        return get(key).thenCompose(read -> put(read, change.apply(read.value())));
    }

    /** Replaces what was seen, and nothing else. */
    public CompletableFuture<Versioned<T>> put(Versioned<T> seen, T value) {
        return client.send(
                        request("PUT", seen.key())
                                .with(CONTEXT, seen.version())
                                .withBody(codec.contentType(), codec.encode(value)))
                .thenApply(response ->
                        new Versioned<>(
                                seen.key(),
                                Optional.of(value),
                                response.successful().header(CONTEXT)));
    }

    /** Writes without a read: the value stands beside any that is there. */
    public CompletableFuture<Versioned<T>> add(String key, T value) {
        return put(new Versioned<>(key, Optional.empty(), null), value);
    }

    /** Deletes what was seen, and nothing else. */
    public CompletableFuture<Versioned<T>> delete(Versioned<T> seen) {
        if (seen.version() == null) {
            // Without a context it would delete what has been written since.
            return CompletableFuture.completedFuture(seen);
        }
        return client.send(request("DELETE", seen.key()).with(CONTEXT, seen.version()))
                .thenApply(response ->
                        new Versioned<>(
                                seen.key(),
                                Optional.empty(),
                                response.successful().header(CONTEXT)));
    }

    public CompletableFuture<KeyPage> keys(String prefix, @Nullable String after) {
        return KeyPage.read(client, path, prefix, after);
    }

    private Request request(String method, String key) {
        return Request.of(method, path + "/" + Request.escape(key));
    }
}
