package coterie.client;

import coterie.client.Routing.Direct;
import coterie.client.Routing.OtherRegions;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A client of one cluster. It is immutable and thread-safe: create one, share it, and close it at
 * the end. No method blocks, and futures fail with a {@link CoterieException}. {@link #blocking}
 * returns a view that waits.
 *
 * <p>Cancelling a future that the client has returned ends the whole call, but a write that was
 * already sent may still take effect. Completing the future in another way, as {@link
 * CompletableFuture#orTimeout} does, ends a read or the acquisition of a lock, and lets a write
 * continue.
 */
public final class Coterie implements AutoCloseable {

    private final ClientView client;

    Coterie(ClientView client) {
        this.client = client;
    }

    /**
     * Returns a client of these nodes, such as {@code http://127.0.0.1:8101}, with default
     * settings.
     */
    public static Coterie of(String... urls) {
        return builder(urls).build();
    }

    /** Begins to configure a client of these nodes. */
    public static Builder builder(String... urls) {
        return new Builder(List.of(urls));
    }

    /** Configures and builds a client. */
    public static final class Builder {

        private final List<String> urls;
        private Map<String, String> headers = Map.of();
        private @Nullable SSLContext tls;
        private @Nullable Path emptyCaFile;
        private int maxConnections = 64;
        private Duration timeout = Duration.ofSeconds(10);
        private int attempts = 5;
        private boolean probesBeforeWrites;
        private boolean acceptsOlderNodes;
        private boolean isPlain;
        private RequestGroups.Policy sharing = RequestGroups.Policy.WHEN_BUSY;
        private Function<Duration, CompletableFuture<Void>> deadlines = Threads::pause;
        private Direct direct = Direct.IF_A_URL_IS_ANNOUNCED;
        private @Nullable String region;
        private OtherRegions otherRegions = OtherRegions.NEVER;

        private Builder(List<String> urls) {
            this.urls = urls;
        }

        /** Sets the access token. */
        public Builder token(String token) {
            if (!token.strip().matches("[!-~]+")) {
                throw new IllegalArgumentException(
                        "an access token must be one word of ASCII characters");
            }
            headers = Map.of("Authorization", "Bearer " + token.strip());
            return this;
        }

        /** Sets the trusted CAs and the client certificate, instead of the system's. */
        public Builder tls(SSLContext context) {
            tls = context;
            emptyCaFile = null;
            return this;
        }

        /** Trusts only the CA certificates in a PEM file. */
        public Builder trust(Path caFile) throws IOException, GeneralSecurityException {
            TrustedAuthorities authorities = TrustedAuthorities.read(caFile);
            tls = authorities.context();
            emptyCaFile = authorities.isEmpty() ? caFile : null;
            return this;
        }

        /**
         * Sets how long each attempt waits for its response. The default is 10 s. A request takes
         * at most {@link #attempts} times as long, plus the pauses between attempts. That includes
         * the queue, probes and connecting.
         */
        public Builder timeout(Duration time) {
            timeout = ViewOptions.requireTimeout(time);
            return this;
        }

        /**
         * Sets how many requests are in flight at most, each with a connection and a thread.
         * Further requests wait in a queue. The default is 64. Lock renewals and requests that wait
         * at a node do not count, and a {@linkplain #shareRequests shared request} counts once.
         */
        public Builder maxConnections(int count) {
            if (count < 1) {
                throw new IllegalArgumentException(
                        "maxConnections is " + count + ", but must be at least 1");
            }
            maxConnections = count;
            return this;
        }

        /**
         * Sets whether concurrent gets, puts and deletes of ordinary keys share HTTP requests. By
         * default they do, once more than four are in flight. Each keeps its own options, timeout
         * and result, and waits for others for at most a millisecond.
         */
        public Builder shareRequests(boolean isEnabled) {
            sharing = isEnabled ? RequestGroups.Policy.WHEN_BUSY : RequestGroups.Policy.NEVER;
            return this;
        }

        /** For tests. */
        Builder deadlines(Function<Duration, CompletableFuture<Void>> timer) {
            deadlines = timer;
            return this;
        }

        /** For tests. */
        Builder shareAlways() {
            sharing = RequestGroups.Policy.ALWAYS;
            return this;
        }

        /**
         * Sets the maximum number of attempts for a request that is safe to retry. The default is
         * 5. A request always gets one.
         */
        public Builder attempts(int count) {
            attempts = count;
            return this;
        }

        /**
         * Checks that a node responds before it gets a write that cannot be retried, so that the
         * write goes to the next node if this one is frozen. The check costs one more request, and
         * is skipped for a node that has responded within the last second.
         */
        public Builder probeBeforeWrites() {
            probesBeforeWrites = true;
            return this;
        }

        /**
         * Accepts responses that look like those of 0.10.0, which do not name their cluster. Tools
         * need that during a rolling upgrade. Another program at one of the URLs may then pass for
         * a node. Such nodes cannot {@linkplain #shareRequests share requests}, so that is off.
         */
        public Builder acceptOlderNodes() {
            acceptsOlderNodes = true;
            return this;
        }

        /** The same as {@code directRouting(true)}. */
        public Builder directRouting() {
            return directRouting(true);
        }

        /**
         * Sets whether the client discovers the members, and sends each request for a key straight
         * to a replica. By default, it does so only if one of its URLs is an address that a member
         * announces, so it stays in a tunnel or behind a proxy. The given URLs serve the keys of
         * members that it cannot reach. With false, it connects only to those URLs.
         */
        public Builder directRouting(boolean isEnabled) {
            direct = isEnabled ? Direct.ALWAYS : Direct.NEVER;
            return this;
        }

        /**
         * Sets the region whose nodes are used. The default is that of the first URL whose node is
         * ready.
         */
        public Builder region(String name) {
            if (!name.matches("[A-Za-z0-9._-]{1,64}")) {
                throw new IllegalArgumentException(
                        "the region is '" + name + "', but must be 1 to 64 of A-Z a-z 0-9 . _ -");
            }
            region = name;
            return this;
        }

        /**
         * Uses other regions while no node of the client's region is ready. After each switch,
         * sloppy and local reads may miss the client's recent writes.
         */
        public Builder failOverToOtherRegions() {
            otherRegions = OtherRegions.ON_FAILURE;
            return this;
        }

        /**
         * Uses all URLs in rotation, whatever their regions, and skips a failed one for 5 s. There
         * is no direct routing, and there are no background probes, hedged reads or resent ordinary
         * writes. This suits tools that should expose faults.
         */
        public Builder plainRotation() {
            isPlain = true;
            return this;
        }

        /** Creates the client. It connects when it sends its first request. */
        public Coterie build() {
            RequestDispatcher.checkUrls(urls);
            HttpClients.checkAddresses(urls);
            if (emptyCaFile != null && urls.stream().allMatch(url -> url.startsWith("https:"))) {
                throw new IllegalArgumentException("trust: " + emptyCaFile + " has no certificate");
            }
            if (isPlain && region != null) {
                throw new IllegalArgumentException(
                        "plainRotation() cannot be combined with region()");
            }
            Routing routing =
                    new Routing(isPlain, isPlain ? Direct.NEVER : direct, region, otherRegions);
            Transport transport =
                    new Transport(
                            HttpClients.acquire(tls, urls), maxConnections, acceptsOlderNodes);
            ViewOptions options = new ViewOptions(headers, timeout, Resends.DEFAULT, false);
            RequestGroups.Policy policy = acceptsOlderNodes ? RequestGroups.Policy.NEVER : sharing;
            RequestDispatcher dispatcher =
                    new RequestDispatcher(
                            urls, transport, routing, policy, attempts, probesBeforeWrites);
            var contention = new ContendedCall.Shared(new KeyTurns(), deadlines);
            return new Coterie(ClientView.of(dispatcher, contention, options));
        }
    }

    /** Returns a view of this client whose requests have these options. */
    public Coterie with(Options options) {
        return new Coterie(client.with(options));
    }

    /**
     * Returns a view of this client that adds a header to each request. It ignores {@code
     * Coterie-Attempt}, which must differ for each write.
     */
    public Coterie with(String header, String value) {
        return new Coterie(client.with(header, value));
    }

    /**
     * Returns a view of this client with another {@linkplain Builder#timeout timeout for each
     * attempt}.
     */
    public Coterie withTimeout(Duration time) {
        return new Coterie(client.withTimeout(time));
    }

    /**
     * Returns a view of this client that records the results of calls with {@code once} in another
     * bucket than {@code coterie-once}.
     */
    public Coterie withOnceBucket(String bucket) {
        return new Coterie(
                client.withOnceRecords(new OnceRecords(bucket, client.onceRecords().ttl())));
    }

    /**
     * Returns a view of this client that keeps the results of calls with {@code once} for another
     * time than one day, from one hour to 36,500 days.
     */
    public Coterie withOnceTtl(Duration ttl) {
        return new Coterie(
                client.withOnceRecords(new OnceRecords(client.onceRecords().bucket(), ttl)));
    }

    ClientView view() {
        return client;
    }

    /** Returns a view of this client whose methods wait for their result. */
    public BlockingCoterie blocking() {
        return new BlockingCoterie(this);
    }

    /**
     * Returns a view of this client that sends to other members, given as the {@code HOST:PORT}
     * addresses from {@code /v1/cluster}.
     */
    public Coterie at(String... addresses) {
        return new Coterie(client.at(addresses));
    }

    /**
     * A bucket's ordinary keys.
     *
     * @param merge combines two concurrently written values; it must be commutative, associative
     *     and idempotent
     */
    public <T> Bucket<T> bucket(String name, Codec<T> codec, BinaryOperator<T> merge) {
        Objects.requireNonNull(codec, "the codec is null");
        return new Bucket<>(client, name, codec, merge, WriteExpiry.BUCKET_DEFAULT);
    }

    /**
     * A bucket's ordinary keys, without a merge function. Reading a key that has siblings fails
     * with the code {@code conflict}.
     */
    public <T> Bucket<T> bucket(String name, Codec<T> codec) {
        Objects.requireNonNull(codec, "the codec is null");
        return new Bucket<>(client, name, codec, null, WriteExpiry.BUCKET_DEFAULT);
    }

    /** A bucket's maps of counters, sets, registers and flags. */
    public MapBucket maps(String bucket) {
        return new MapBucket(client, bucket);
    }

    /** A bucket's strong keys. */
    public <T> StrongBucket<T> strongBucket(String name, Codec<T> codec) {
        Objects.requireNonNull(codec, "the codec is null");
        return new StrongBucket<>(
                client.withoutConsistencyHeaders(), name, codec, WriteExpiry.BUCKET_DEFAULT);
    }

    /** A bucket's properties, in the form of the HTTP API. */
    public CompletableFuture<JsonNode> properties(String bucket) {
        return Cancellation.map(
                send(propertiesRequest("GET", bucket)), response -> response.document());
    }

    /**
     * Changes some of a bucket's properties, and returns all of them. They are then in force on
     * every member, unless the result has the field {@code partial}.
     */
    public CompletableFuture<JsonNode> updateProperties(String bucket, PropertyChanges changes) {
        Request request = propertiesRequest("PATCH", bucket);
        return Cancellation.write(
                Cancellation.map(
                        send(request.withBody("application/json", changes.toJson())),
                        response -> response.document()));
    }

    /** Resets a bucket's properties to the defaults. Its keys stay. */
    public CompletableFuture<Void> deleteProperties(String bucket) {
        return Cancellation.write(
                Cancellation.accept(
                        send(propertiesRequest("DELETE", bucket)), Response::successful));
    }

    private Request propertiesRequest(String method, String bucket) {
        client.requireNoFence("bucket properties");
        return Request.of(method, "/v1/buckets/" + Request.escape(bucket));
    }

    /** Begins a batch of requests for ordinary keys. */
    public Batch batch() {
        return new Batch(client, InstantSource.system());
    }

    /**
     * Runs the function, and commits its writes if none of the strong keys that it has used, up to
     * 128, has changed. Otherwise it starts again, so the function must have no side effects. If it
     * throws, nothing is written. Its result or exception reaches the caller only if all that it
     * has read was current at one moment.
     *
     * <p>After a conflict, this client's calls that use the same key take turns. The whole call
     * fails after 30 s, or after the {@linkplain Builder#timeout timeout} if that is longer.
     *
     * <pre>{@code
     * long number = coterie.transact(tx -> {
     *     long next = tx.get(heads.key(user)).orElse(0L) + 1;
     *     tx.put(heads.key(user), next);
     *     return next;
     * }).join();
     * }</pre>
     */
    public <R extends @Nullable Object> CompletableFuture<R> transact(
            Function<TransactionScope, R> body) {
        return transactAndGet(List.of(), body);
    }

    /** Like {@link #transactAndGet}, without a result. */
    public CompletableFuture<Void> transact(
            List<? extends StrongKey<?>> keys, Consumer<TransactionScope> body) {
        return transactAndGet(keys, Transactions.withoutResult(body));
    }

    /** Like {@link #transact(Function)}, but reads these keys beforehand, in one snapshot. */
    public <R extends @Nullable Object> CompletableFuture<R> transactAndGet(
            List<? extends StrongKey<?>> keys, Function<TransactionScope, R> body) {
        return Cancellation.write(Transactions.run(client, keys, body, Threads::runCallback));
    }

    /**
     * Like {@link #transact(Function)}, but a call that repeats the id changes nothing, and returns
     * the first call's result. That holds for {@linkplain #withOnceTtl a day}. The result is
     * recorded as JSON. It must be null, or equal its decoded copy.
     *
     * @param once any id of the request
     */
    public <R extends @Nullable Object> CompletableFuture<R> transact(
            String once, Class<R> resultType, Function<TransactionScope, R> body) {
        return transact(once, "", resultType, body);
    }

    /**
     * Like {@link #transact(String, Class, Function)}, but a call that repeats the id with another
     * description fails with the code {@code id-in-use}.
     *
     * @param request any text that describes the request, such as its arguments
     */
    public <R extends @Nullable Object> CompletableFuture<R> transact(
            String once, String request, Class<R> resultType, Function<TransactionScope, R> body) {
        return transact(List.of(), once, request, Codec.json(resultType), body);
    }

    /**
     * Like {@link #transact(String, Class, Function)}, with a codec for the result, such as that of
     * a generic type.
     *
     * <pre>{@code
     * Codec<List<Order>> orders = Codec.json(new TypeReference<>() {});
     * }</pre>
     */
    public <R extends @Nullable Object> CompletableFuture<R> transact(
            String once, Codec<R> resultCodec, Function<TransactionScope, R> body) {
        return transact(once, "", resultCodec, body);
    }

    /** Like {@link #transact(String, String, Class, Function)}, with a codec for the result. */
    public <R extends @Nullable Object> CompletableFuture<R> transact(
            String once, String request, Codec<R> resultCodec, Function<TransactionScope, R> body) {
        return transact(List.of(), once, request, resultCodec, body);
    }

    /**
     * Like {@link #transact(String, Class, Function)}, with keys to read beforehand, and a codec. A
     * call that repeats the id with other keys fails with the code {@code id-in-use}.
     */
    public <R extends @Nullable Object> CompletableFuture<R> transact(
            List<? extends StrongKey<?>> keys,
            String once,
            Codec<R> resultCodec,
            Function<TransactionScope, R> body) {
        return transact(keys, once, "", resultCodec, body);
    }

    /** Like {@link #transact(List, String, Codec, Function)}, with a description of the request. */
    public <R extends @Nullable Object> CompletableFuture<R> transact(
            List<? extends StrongKey<?>> keys,
            String once,
            String request,
            Codec<R> resultCodec,
            Function<TransactionScope, R> body) {
        return Cancellation.write(
                Transactions.runOnce(
                        client, keys, once, request, resultCodec, body, Threads::runCallback));
    }

    /** Begins a transaction that is not retried after a conflict. See also {@link #transact}. */
    public Transaction transaction() {
        return new Transaction(client.withoutConsistencyHeaders());
    }

    /** Begins a request for a lock that renews itself. */
    public LockBuilder lock(String name) {
        client.requireNoFence("a lock");
        return new LockBuilder(client, name);
    }

    /**
     * Acquires a lock that the caller renews. Fails with the code {@code locked} if another owner
     * holds it.
     */
    public CompletableFuture<Lock> lock(String name, String owner, Duration ttl) {
        return lock(name).owner(owner).ttl(ttl).acquireWithoutRenewals();
    }

    /**
     * Sends any request of the HTTP API. An error response is returned, not thrown, except a 404 or
     * 412 that does not come from a node.
     */
    public CompletableFuture<Response> send(Request request) {
        return client.send(request);
    }

    /**
     * Like {@link #send}, but completes as soon as the headers arrive. The body is streamed on
     * demand, and reading it blocks.
     */
    public CompletableFuture<Response> open(Request request) {
        return client.open(request);
    }

    /**
     * Closes this client and all its views, without waiting. Requests that are in flight or queued
     * are completed, but not retried, and keep the JVM running until then. Watches, waits for a
     * feed or a lock, and later requests fail with the code {@code closed}.
     */
    @Override
    public void close() {
        client.close();
    }
}
