package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reads and writes the strong keys of one bucket. Each write has a unique request id, so it is
 * safely retried if its response is lost. The header {@code Coterie-Request-Id} of a {@linkplain
 * Coterie#with(String, String) view} is used instead, if it has one.
 */
public final class StrongBucket<T> {

    private final ClientView client;
    private final String name;
    private final String path;
    private final Codec<T> codec;
    private final WriteExpiry expiry;

    StrongBucket(ClientView client, String name, Codec<T> codec, WriteExpiry expiry) {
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

    /** See {@link ClientView#onCallingThread}. */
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
        return codec.read(key, StoredValue.of(response), versionOf(response));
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
        List<StrongKey<T>> requested = keys.stream().map(this::key).toList();
        return Cancellation.map(
                sendSnapshot(client, requested),
                response -> {
                    DecodedList<Versioned<T>> results = new DecodedList<>();
                    for (DocumentCodec.Entry entry :
                            DocumentCodec.readEntries(response.successful().body())) {
                        String key = requested.get(results.size()).key();
                        results.addDecoded(() -> codec.read(key, entry.value(), entry.version()));
                    }
                    return results;
                });
    }

    static CompletableFuture<Response> sendSnapshot(
            ClientView client, List<? extends StrongKey<?>> keys) {
        ObjectNode document = DocumentCodec.JSON.createObjectNode();
        keys.forEach(key -> document.withArray("keys").add(key.newJsonEntry()));
        return client.send(
                Request.of("POST", "/v1/snapshot")
                        .withBody("application/json", document.toString().getBytes(UTF_8)));
    }

    /** Names a key of this bucket for {@link Coterie#transact}. */
    public StrongKey<T> key(String key) {
        return new StrongKey<>(this, key);
    }

    /** Writes a value unconditionally. */
    public CompletableFuture<Versioned<T>> put(String key, T value) {
        return put(request("PUT", key), key, value, codec.encodeWithType(value));
    }

    /**
     * Writes if the key still has the previously read version. Otherwise fails with the code {@code
     * precondition-failed}.
     */
    public CompletableFuture<Versioned<T>> put(Versioned<T> previous, T value) {
        StoredValue encoded = codec.encodeReplacing(previous, value);
        return put(conditionalRequest("PUT", previous), previous.key(), value, encoded);
    }

    /** Deletes a key unconditionally. */
    public CompletableFuture<Versioned<T>> delete(String key) {
        return delete(request("DELETE", key), key);
    }

    /** Deletes if the key still has the previously read version. */
    public CompletableFuture<Versioned<T>> delete(Versioned<T> previous) {
        return delete(conditionalRequest("DELETE", previous), previous.key());
    }

    /**
     * Changes the value atomically. After a conflicting write, it runs the function again, with the
     * turns and the time limit of {@link Coterie#transact(Function)}. The value keeps its expiry,
     * unless this view sets one.
     */
    public CompletableFuture<Versioned<T>> update(String key, Function<Optional<T>, T> change) {
        return Cancellation.write(update(key, change, Runnable::run));
    }

    CompletableFuture<Versioned<T>> update(
            String key, Function<Optional<T>, T> change, Executor executor) {
        client.rejectRequestId();
        Request read = request("GET", key);
        return new ContendedCall<Versioned<T>>(
                        client.contention(),
                        client.timeout(),
                        List.of(key(key)),
                        false,
                        call -> {
                            var exact =
                                    new StrongBucket<>(
                                            client.endingWith(call),
                                            name,
                                            codec.forUpdate(),
                                            expiry);
                            return Cancellation.readThenWrite(
                                    exact.client.send(read),
                                    executor,
                                    response -> exact.prepareWrite(key, response, change, call));
                        })
                .start(CompletableFuture::completedFuture);
    }

    private Supplier<CompletableFuture<Versioned<T>>> prepareWrite(
            String key, Response read, Function<Optional<T>, T> change, ContendedCall<?> call) {
        Versioned<T> current = decode(key, read);
        T value = change.apply(current.value());
        return () -> {
            call.beginCommit();
            return keepingExpiryOf(read).put(current, value);
        };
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
        StrongKey<T> record =
                Transactions.record(client, OnceRecords.keyOfUpdate(name, key, once), codec);
        Function<TransactionScope, Optional<Versioned<T>>> body =
                tx -> {
                    Versioned<StoredValue> first = tx.recorded(record);
                    if (first.value().isPresent()) {
                        return Optional.of(
                                OnceRecords.isErased(first.value().get())
                                        ? new Versioned<>(key, Optional.empty(), null)
                                        : codec.forUpdate()
                                                .read(key, first.value(), first.version()));
                    }
                    T value = change.apply(tx.get(target));
                    tx.put(target, value);
                    tx.putEncoded(record, codec.encodeWithType(value));
                    return Optional.of(new Versioned<>(key, Optional.of(value), null));
                };
        return Cancellation.map(
                Transactions.outcomeOf(client, List.of(record, target), true, executor, body),
                outcome -> {
                    Versioned<T> result = outcome.result().orElseThrow();
                    return outcome.version() == null
                            ? result
                            : new Versioned<>(key, result.value(), outcome.version());
                });
    }

    /** Like {@link #increment(String, long, IncrementOptions)}, without options. */
    public CompletableFuture<OptionalLong> increment(String key, long amount) {
        return increment(key, amount, IncrementOptions.DEFAULT);
    }

    /**
     * Adds to the integer that a key holds, atomically and in one request, whatever this bucket's
     * codec. A missing key counts as 0. An existing key keeps its expiry, even if this view sets
     * one. If it holds no integer, the call fails with the code {@code conflict}.
     *
     * <pre>{@code
     * var perMinute = IncrementOptions.DEFAULT.maximum(100).ttlIfNew(Duration.ofMinutes(1));
     * boolean isAllowed = limits.increment(tenant, 1, perMinute).join().isPresent();
     * }</pre>
     *
     * @return the new value, or empty if it would be outside the limits, so that nothing has
     *     changed
     */
    public CompletableFuture<OptionalLong> increment(
            String key, long amount, IncrementOptions options) {
        return write(
                options.addTo(options.expiryOr(expiry).addTo(request("POST", key)), amount),
                StrongBucket::sumOf);
    }

    private static OptionalLong sumOf(Response response) {
        return response.status() == 409 && response.problem().code().equals("out-of-range")
                ? OptionalLong.empty()
                : OptionalLong.of(response.integer());
    }

    ClientView client() {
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
        return codec.read(entry.key(), entry.value(), entry.version());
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
        return source(options).readPage(cursor);
    }

    /**
     * Returns a reader of the bucket's change feed that keeps its cursor, and knows when it last
     * caught up.
     *
     * @param cursor a stored cursor, {@link ChangePage#START} or {@link ChangePage#NOW}
     */
    public ChangeFeed<T> feed(String cursor, ChangeOptions options) {
        return new ChangeFeed<>(source(options), cursor);
    }

    private ChangeRequests.Source<T> source(ChangeOptions options) {
        return new ChangeRequests.Source<>(client, name, true, options, this::decodeEntry);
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

    private CompletableFuture<Versioned<T>> put(
            Request request, String key, T value, StoredValue encoded) {
        return write(
                expiry.addTo(request).withBody(encoded.contentType(), encoded.bytes()),
                response ->
                        codec.withStoredType(
                                new Versioned<>(
                                        key, Optional.of(value), versionOf(response.successful())),
                                encoded.contentType()));
    }

    private CompletableFuture<Versioned<T>> delete(Request request, String key) {
        return write(
                request,
                response ->
                        new Versioned<T>(key, Optional.empty(), versionOf(response.successful()))
                                .withDeleted(true));
    }

    private <R> CompletableFuture<R> write(Request request, Function<Response, R> result) {
        return Cancellation.write(
                Cancellation.map(
                        client.send(request.with(Request.ID_HEADER, client.requestId())), result));
    }

    static @Nullable String versionOf(Response response) {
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
