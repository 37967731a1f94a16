package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the strong keys of one bucket. Each write has a unique request id, so it is
 * safely retried if its response is lost.
 */
public final class StrongBucket<T> {

    private final Coterie client;
    private final String name;
    private final String path;
    private final Codec<T> codec;
    private final WriteExpiry expiry;

    StrongBucket(Coterie client, String name, Codec<T> codec, WriteExpiry expiry) {
        this.client = client;
        this.expiry = expiry;
        this.name = name;
        this.path = "/v1/strong/" + Request.escape(name);
        this.codec = codec;
    }

    /**
     * Returns a view of this bucket whose writes expire after this time, from 1 s to 36,500 days. A
     * write never inherits the expiry of the value that it replaces.
     */
    public StrongBucket<T> expiring(Duration ttl) {
        return with(WriteExpiry.after(ttl));
    }

    /** Returns a view of this bucket whose writes expire at this time. */
    public StrongBucket<T> expiringAt(Instant time) {
        return with(new WriteExpiry(null, time));
    }

    /** Returns a view of this bucket whose writes do not expire, whatever the bucket's default. */
    public StrongBucket<T> neverExpiring() {
        return with(WriteExpiry.NONE);
    }

    private StrongBucket<T> with(WriteExpiry other) {
        return new StrongBucket<>(client, name, codec, other);
    }

    WriteExpiry expiry() {
        return expiry;
    }

    /**
     * Gives a key's value a new time to live, and a new version.
     *
     * @return the new expiry time, or empty if the key has no value
     */
    public CompletableFuture<Optional<Instant>> touch(String key, Duration ttl) {
        return client.send(WriteExpiry.after(ttl).addTo(request("PATCH", key)))
                .thenApply(WriteExpiry::reported);
    }

    /**
     * Reads when a key's value expires. The result is empty if it does not, or there is no value.
     */
    public CompletableFuture<Optional<Instant>> expiresAt(String key) {
        return Cancellation.map(client.send(request("GET", key)), WriteExpiry::reported);
    }

    /** Reads a key. */
    public CompletableFuture<Versioned<T>> get(String key) {
        return Cancellation.map(
                client.send(request("GET", key)),
                response ->
                        versioned(
                                key,
                                response.isAbsent()
                                        ? null
                                        : codec.decode(key, response.successful().body()),
                                response));
    }

    /** Reads the keys at one moment; the list is in their order. */
    public CompletableFuture<List<Versioned<T>>> snapshot(String... keys) {
        return snapshot(client, Stream.of(keys).map(this::key).toList())
                .thenApply(all ->
                        all.stream()
                                .map(one ->
                                        new Versioned<>(
                                                one.key(),
                                                one.value()
                                                        .map(bytes ->
                                                                codec.decode(one.key(), bytes)),
                                                one.version()))
                                .collect(Collectors.toCollection(ArrayList::new)));
    }

    static CompletableFuture<List<Versioned<byte[]>>> snapshot(
            Coterie client, List<? extends StrongKey<?>> keys) {
        ObjectNode document = DocumentCodec.JSON.createObjectNode();
        keys.forEach(key -> document.withArray("keys").add(key.entry()));
        return client.send(
                        Request.of("POST", "/v1/snapshot")
                                .withBody("application/json", document.toString().getBytes(UTF_8)))
                .thenApply(response -> {
                    List<Versioned<byte[]>> all = new ArrayList<>();
                    for (Versioned<byte[]> one :
                            DocumentCodec.entries(response.successful().body())) {
                        all.add(
                                new Versioned<>(
                                        keys.get(all.size()).key(), one.value(), one.version()));
                    }
                    return all;
                });
    }

    /** Names a key of this bucket for {@link Coterie#transact}. */
    public StrongKey<T> key(String key) {
        return new StrongKey<>(this, key);
    }

    /** Writes a value unconditionally. */
    public CompletableFuture<Versioned<T>> put(String key, T value) {
        return write(request("PUT", key), key, value);
    }

    /**
     * Writes if the key is as it was seen; else it fails with the code {@code precondition-failed}.
     */
    public CompletableFuture<Versioned<T>> put(Versioned<T> seen, T value) {
        return write(ifUnchanged("PUT", seen), seen.key(), value);
    }

    /** Deletes a key unconditionally. */
    public CompletableFuture<Versioned<T>> delete(String key) {
        return write(request("DELETE", key), key, null);
    }

    /** Deletes if the key is as it was seen. */
    public CompletableFuture<Versioned<T>> delete(Versioned<T> seen) {
        return write(ifUnchanged("DELETE", seen), seen.key(), null);
    }

    /**
     * Changes the value atomically. If another writer comes first, it pauses and runs the function
     * again, for about half a minute.
     */
    public CompletableFuture<Versioned<T>> update(String key, Function<Optional<T>, T> change) {
        return RetryPauses.retryConflicts(
                () -> get(key).thenCompose(read -> put(read, change.apply(read.value()))));
    }

    /**
     * Lists a page of the keys with this prefix, after the {@link KeyPage#next} of the previous
     * page, or from the start if that is null.
     */
    public CompletableFuture<KeyPage> keys(String prefix, @Nullable String after) {
        return KeyPage.read(client::send, path, prefix, after);
    }

    /** Reads a page of keys in order. Each key is read linearizably, but not all at one moment. */
    public CompletableFuture<RangePage<T>> range(Range range) {
        return Cancellation.map(
                client.send(range.request(path)),
                response -> RangePage.parse(range, response, this::decoded));
    }

    private Versioned<T> decoded(DocumentCodec.Entry entry) {
        return new Versioned<>(
                entry.key(),
                entry.values().stream().findFirst().map(bytes -> codec.decode(entry.key(), bytes)),
                entry.version());
    }

    /**
     * Deletes the keys with this prefix, which must not be empty. This is not atomic: a key that is
     * written meanwhile may survive, and after a failure the call can be repeated.
     *
     * @return the number of deleted keys
     */
    public CompletableFuture<Long> deleteByPrefix(String prefix) {
        return PrefixDelete.byPrefix(client::send, client.attempts(), path, prefix);
    }

    /** Like {@link #deleteByPrefix}, for every key. */
    public CompletableFuture<Long> deleteAll() {
        return PrefixDelete.all(client::send, client.attempts(), path);
    }

    /**
     * Reads a page of the bucket's change feed. It fails with the code {@code cursor-expired} if
     * the consumer has to discard its copy and start again.
     *
     * @param cursor that of the previous page, {@link ChangePage#START} or {@link ChangePage#NOW}
     */
    public CompletableFuture<ChangePage<T>> changes(String cursor) {
        return changes(cursor, ChangeOptions.DEFAULT);
    }

    /** Like {@link #changes(String)}, with a filter, a limit or a wait. */
    public CompletableFuture<ChangePage<T>> changes(String cursor, ChangeOptions options) {
        return ChangeRequests.page(client::sendWaiting, name, true, cursor, options, this::decoded);
    }

    /**
     * Waits until a key differs from what was seen, and reads it. The bucket needs no feed. Cancel
     * the result to stop waiting.
     */
    public CompletableFuture<Versioned<T>> watch(Versioned<T> seen) {
        return ChangeRequests.watch(
                client::sendWaiting,
                request("GET", seen.key()),
                seen,
                response ->
                        versioned(
                                seen.key(),
                                response.isAbsent()
                                        ? null
                                        : codec.decode(seen.key(), response.successful().body()),
                                response));
    }

    /** Returns a view of this bucket whose methods wait for their result. */
    public BlockingStrongBucket<T> blocking() {
        return new BlockingStrongBucket<>(this);
    }

    String name() {
        return name;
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
                        : expiry.addTo(request)
                                .withBody(
                                        codec.contentType(),
                                        codec.encode(Objects.requireNonNull(value)));
        return client.send(whole.with("Coterie-Request-Id", UUID.randomUUID().toString()))
                .thenApply(response ->
                        versioned(
                                key,
                                value,
                                value == null
                                        ? response.successful()
                                        : expiry.confirmed(response)));
    }

    private Versioned<T> versioned(String key, @Nullable T value, Response response) {
        // A proxy may have put W/ before the tag.
        String tag = response.header("ETag");
        return new Versioned<>(
                key, Optional.ofNullable(value), tag == null ? null : tag.replaceAll("^W/|\"", ""));
    }

    private Request request(String method, String key) {
        return Request.of(method, path + "/" + Request.escape(key));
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
