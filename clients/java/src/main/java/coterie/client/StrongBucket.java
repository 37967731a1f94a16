package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the strong keys of one bucket. Each write has a unique request id, so it is
 * safely retried if its response is lost. The header {@code Coterie-Request-Id} of a {@linkplain
 * Coterie#with(String, String) view} is used instead, if it has one.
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
     * Returns a view of this bucket whose writes expire after this time, from 1 s to 36,500 days.
     */
    public StrongBucket<T> expiring(Duration ttl) {
        return withExpiry(WriteExpiry.after(ttl));
    }

    /** Returns a view of this bucket whose writes expire at this time. */
    public StrongBucket<T> expiringAt(Instant time) {
        return withExpiry(new WriteExpiry(null, time));
    }

    /** Returns a view of this bucket whose writes do not expire, whatever the bucket's default. */
    public StrongBucket<T> neverExpiring() {
        return withExpiry(WriteExpiry.NONE);
    }

    StrongBucket<T> withExpiry(WriteExpiry newExpiry) {
        return new StrongBucket<>(client, name, codec, newExpiry);
    }

    /** See {@link Coterie#onCallingThread}. */
    StrongBucket<T> onCallingThread() {
        return new StrongBucket<>(client.onCallingThread(), name, codec, expiry);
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
        return Cancellation.write(
                Cancellation.map(
                        client.send(WriteExpiry.after(ttl).addTo(request("PATCH", key))),
                        WriteExpiry::reportedExpiry));
    }

    /**
     * Reads the expiry time of a key's value. The result is empty if the value never expires, or
     * there is no value.
     */
    public CompletableFuture<Optional<Instant>> expiresAt(String key) {
        return Cancellation.map(client.send(request("GET", key)), WriteExpiry::reportedExpiry);
    }

    /** Reads a key. */
    public CompletableFuture<Versioned<T>> get(String key) {
        return Cancellation.map(
                client.send(request("GET", key)), response -> decode(key, response));
    }

    /** The request of a blocking get, whose caller decodes the response. */
    CompletableFuture<Response> sendBlockingGet(String key) {
        return client.onCallingThread().send(request("GET", key));
    }

    Versioned<T> decode(String key, Response response) {
        byte[] bytes =
                response.isAbsent()
                        ? null
                        : codec.withStoredType(
                                response.successful().body(), response.header("Content-Type"));
        return codec.read(key, bytes, versionOf(response));
    }

    static Versioned<byte[]> stored(String key, Response read) {
        return read.isAbsent()
                ? new Versioned<>(key, Optional.empty(), null)
                : new Versioned<>(
                        key,
                        Optional.of(
                                StoredTypes.mark(
                                        read.successful().body(), read.header("Content-Type"))),
                        versionOf(read));
    }

    /**
     * Reads the keys atomically. The results are in the order of the keys. One that cannot be
     * decoded throws when it is accessed.
     */
    public CompletableFuture<List<Versioned<T>>> snapshot(String... keys) {
        return snapshot(List.of(keys));
    }

    /** Like {@link #snapshot(String...)}, for keys such as those of a listing. */
    public CompletableFuture<List<Versioned<T>>> snapshot(List<String> keys) {
        return Cancellation.map(
                snapshot(client, keys.stream().map(this::key).toList()),
                entries -> {
                    PageContents<Versioned<T>> results = new PageContents<>();
                    for (Versioned<byte[]> entry : entries) {
                        byte[] bytes = entry.value().orElse(null);
                        results.addDecoded(() -> codec.read(entry.key(), bytes, entry.version()));
                    }
                    return results;
                });
    }

    private static CompletableFuture<List<Versioned<byte[]>>> snapshot(
            Coterie client, List<? extends StrongKey<?>> keys) {
        return Cancellation.map(sendSnapshot(client, keys), response -> entriesOf(keys, response));
    }

    static CompletableFuture<Response> sendSnapshot(
            Coterie client, List<? extends StrongKey<?>> keys) {
        ObjectNode document = DocumentCodec.JSON.createObjectNode();
        keys.forEach(key -> document.withArray("keys").add(key.newJsonEntry()));
        return client.send(
                Request.of("POST", "/v1/snapshot")
                        .withBody("application/json", document.toString().getBytes(UTF_8)));
    }

    static List<Versioned<byte[]>> entriesOf(List<? extends StrongKey<?>> keys, Response snapshot) {
        List<Versioned<byte[]>> entries = new ArrayList<>();
        for (Versioned<byte[]> entry : DocumentCodec.readEntries(snapshot.successful().body())) {
            entries.add(
                    new Versioned<>(
                            keys.get(entries.size()).key(), entry.value(), entry.version()));
        }
        return entries;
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
     * Writes if the key still has the previously read version. Otherwise fails with the code {@code
     * precondition-failed}.
     */
    public CompletableFuture<Versioned<T>> put(Versioned<T> previous, T value) {
        RoundedReads.requireExact(previous);
        // The request's own header takes precedence over the codec's.
        Request request =
                conditionalRequest("PUT", previous)
                        .with("Content-Type", codec.contentTypeAfter(previous));
        return write(request, previous.key(), value);
    }

    /** Deletes a key unconditionally. */
    public CompletableFuture<Versioned<T>> delete(String key) {
        return write(request("DELETE", key), key, null);
    }

    /** Deletes if the key still has the previously read version. */
    public CompletableFuture<Versioned<T>> delete(Versioned<T> previous) {
        return write(conditionalRequest("DELETE", previous), previous.key(), null);
    }

    /**
     * Changes the value atomically. After a conflicting write, it backs off and runs the function
     * again, for up to about half a minute. The value keeps its expiry, unless this view sets one.
     */
    public CompletableFuture<Versioned<T>> update(String key, Function<Optional<T>, T> change) {
        return Cancellation.write(update(key, change, Runnable::run));
    }

    CompletableFuture<Versioned<T>> update(
            String key, Function<Optional<T>, T> change, Executor executor) {
        client.rejectRequestId();
        StrongBucket<T> exact = new StrongBucket<>(client, name, codec.forUpdate(), expiry);
        return RetryPauses.retryConflicts(() ->
                Cancellation.readThenWrite(
                        client.send(request("GET", key)),
                        executor,
                        read -> {
                            Versioned<T> current = exact.decode(key, read);
                            T value = change.apply(current.value());
                            return () -> keepingExpiryOf(read).put(current, value);
                        }));
    }

    private StrongBucket<T> keepingExpiryOf(Response read) {
        return expiry.equals(WriteExpiry.BUCKET_DEFAULT)
                ? withExpiry(
                        WriteExpiry.keeping(!read.isAbsent(), WriteExpiry.reportedExpiry(read)))
                : this;
    }

    /**
     * Like {@link #update(String, Function)}, but a call that repeats the key and the id changes
     * nothing, and returns the first call's result. That holds for {@linkplain Coterie#withOnceTtl
     * a day}. Once the key is deleted or has expired, that result has no value.
     *
     * @param once any id of the request
     */
    public CompletableFuture<Versioned<T>> update(
            String key, String once, Function<Optional<T>, T> change) {
        return Cancellation.write(update(key, once, change, Runnable::run));
    }

    CompletableFuture<Versioned<T>> update(
            String key, String once, Function<Optional<T>, T> change, Executor executor) {
        StrongKey<T> target = key(key);
        StrongKey<T> record = client.onceRecord(OnceRecords.keyOfUpdate(name, key, once), codec);
        Function<TransactionScope, Optional<Versioned<T>>> body =
                tx -> {
                    Versioned<byte[]> first = tx.recorded(record);
                    if (first.value().isPresent()) {
                        byte[] bytes = first.value().get();
                        return Optional.of(
                                OnceRecords.isErased(bytes)
                                        ? new Versioned<>(key, Optional.empty(), null)
                                        : codec.forUpdate().read(key, bytes, first.version()));
                    }
                    T value = change.apply(tx.get(target));
                    byte[] bytes = codec.encode(value);
                    tx.putEncoded(target, bytes);
                    tx.putEncoded(record, bytes);
                    return Optional.of(new Versioned<>(key, Optional.of(value), null));
                };
        return Cancellation.map(
                TransactionScope.run(client, List.of(record, target), true, executor, body),
                outcome -> {
                    Versioned<T> result = outcome.result().orElseThrow();
                    return outcome.version() == null
                            ? result
                            : new Versioned<>(key, result.value(), outcome.version());
                });
    }

    Coterie client() {
        return client;
    }

    /**
     * Lists a page of the keys with this prefix that follow a key, such as the {@link KeyPage#next}
     * of the previous page. It lists from the start if that is null.
     */
    public CompletableFuture<KeyPage> keys(String prefix, @Nullable String after) {
        return KeyPage.read(client::send, path, prefix, after);
    }

    /** Reads a page of keys in order. Each key is read linearizably, but not all at one moment. */
    public CompletableFuture<RangePage<T>> range(Range range) {
        return Cancellation.map(
                client.send(range.request(path)),
                response -> RangePage.parse(range, response, this::decodeEntry));
    }

    private Versioned<T> decodeEntry(DocumentCodec.Entry entry) {
        byte[] bytes = entry.values().isEmpty() ? null : codec.bytesOf(entry.values()).get(0);
        return codec.read(entry.key(), bytes, entry.version());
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
     * @param cursor the previous page's cursor, {@link ChangePage#START} or {@link ChangePage#NOW}
     */
    public CompletableFuture<ChangePage<T>> changes(String cursor) {
        return changes(cursor, ChangeOptions.DEFAULT);
    }

    /** Like {@link #changes(String)}, with a filter, a limit or a wait. */
    public CompletableFuture<ChangePage<T>> changes(String cursor, ChangeOptions options) {
        return ChangeRequests.readPage(
                client.waitingUpTo(options.waitTime()),
                name,
                true,
                cursor,
                options,
                this::decodeEntry);
    }

    /**
     * Waits until a key differs from a previously read version, and reads it. The bucket needs no
     * change feed. It outlasts any outage, so cancel the result or give it a timeout to stop
     * waiting.
     */
    public CompletableFuture<Versioned<T>> watch(Versioned<T> previous) {
        return ChangeRequests.watch(
                client.waitingUpTo(WaitingCall.UNLIMITED),
                request("GET", previous.key()),
                previous,
                response -> decode(previous.key(), response));
    }

    /** Returns a view of this bucket whose methods wait for their result. */
    public BlockingStrongBucket<T> blocking() {
        return new BlockingStrongBucket<>(this);
    }

    String name() {
        return name;
    }

    private Request conditionalRequest(String method, Versioned<T> previous) {
        Request request = request(method, previous.key());
        return previous.expectedVersion() == null
                ? request.with("If-None-Match", "*")
                : request.with("If-Match", '"' + previous.version() + '"');
    }

    private CompletableFuture<Versioned<T>> write(Request request, String key, @Nullable T value) {
        Request completeRequest =
                request.method().equals("DELETE")
                        ? request
                        : expiry.addTo(request)
                                .withBody(
                                        codec.contentType(),
                                        codec.encode(
                                                Objects.requireNonNull(
                                                        value, "the value is null")));
        return Cancellation.write(
                Cancellation.map(
                        client.send(completeRequest.with(Request.ID_HEADER, client.requestId())),
                        response ->
                                codec.withStoredType(
                                        versioned(key, value, response.successful()),
                                        request.headers().get("Content-Type"))));
    }

    private Versioned<T> versioned(String key, @Nullable T value, Response response) {
        return new Versioned<>(key, Optional.ofNullable(value), versionOf(response))
                .markDeletedIf(value == null);
    }

    private static @Nullable String versionOf(Response response) {
        // A proxy may have turned the ETag into a weak one, with the prefix W/.
        String tag = response.header("ETag");
        return tag == null ? null : tag.substring(tag.startsWith("W/") ? 2 : 0).replace("\"", "");
    }

    Request request(String method, String key) {
        return Request.of(method, path + "/" + KeyText.escapeForPath(key));
    }

    ObjectNode newJsonEntry(String key) {
        return DocumentCodec.JSON
                .createObjectNode()
                .put("bucket", name)
                .put("key", KeyText.escape(key));
    }

    Codec<T> codec() {
        return codec;
    }
}
