package coterie.client;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.client.Routing.Direct;
import coterie.client.Routing.OtherRegions;
import coterie.client.internal.AttemptTag;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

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

    /**
     * Added to the node's timeout on the client side, so that the node can report its own timeout
     * first.
     */
    private static final Duration TIMEOUT_MARGIN = Duration.ofSeconds(2);

    private static final List<String> SESSION_HEADERS =
            List.of("Coterie-Consistency", "Coterie-Session");
    private static final List<String> QUORUM_HEADERS =
            List.of("Coterie-N", "Coterie-R", "Coterie-W", "Coterie-Quorum");

    private final RequestDispatcher dispatcher;
    private final ViewOptions defaults;
    private final ViewOptions options;
    private final OnceRecords onceRecords;
    private final @Nullable Thread blockedCaller;

    private Coterie(
            RequestDispatcher dispatcher,
            ViewOptions defaults,
            ViewOptions options,
            OnceRecords onceRecords,
            @Nullable Thread blockedCaller) {
        this.dispatcher = dispatcher;
        this.defaults = defaults;
        this.options = options;
        this.onceRecords = onceRecords;
        this.blockedCaller = blockedCaller;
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
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(null, null);
            try (InputStream in = Files.newInputStream(caFile)) {
                for (Certificate certificate :
                        CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                    store.setCertificateEntry("authority-" + store.size(), certificate);
                }
            } catch (CertificateException e) {
                throw new CertificateException(
                        "trust: " + caFile + " is not a PEM file of certificates", e);
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(store);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            tls = context;
            emptyCaFile = store.size() == 0 ? caFile : null;
            return this;
        }

        /**
         * Sets how long each attempt waits for its response. The default is 10 s. A request takes
         * at most {@link #attempts} times as long, plus the pauses between attempts. That includes
         * the queue, probes and connecting.
         */
        public Builder timeout(Duration time) {
            timeout = requireTimeout(time);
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
            return new Coterie(
                    new RequestDispatcher(
                            urls,
                            transport,
                            routing,
                            acceptsOlderNodes ? RequestGroups.Policy.NEVER : sharing,
                            attempts,
                            probesBeforeWrites),
                    options,
                    options,
                    OnceRecords.DEFAULT,
                    null);
        }
    }

    private Coterie view(ViewOptions others) {
        return new Coterie(dispatcher, defaults, others, onceRecords, blockedCaller);
    }

    /** Returns a view of this client whose requests have these options. */
    public Coterie with(Options options) {
        ViewOptions own = this.options;
        Coterie view =
                view(
                        new ViewOptions(
                                own.headers(),
                                own.timeout(),
                                options.allowsResends() ? own.resends() : own.resends().forbidden(),
                                own.failsOnPartial() || options.failsOnPartial()));
        for (Map.Entry<String, String> header : options.headers().entrySet()) {
            view = view.with(header.getKey(), header.getValue());
        }
        String millis = options.headers().get(Options.TIMEOUT_HEADER);
        Duration minTimeout =
                millis == null ? Duration.ZERO : TIMEOUT_MARGIN.plusMillis(Long.parseLong(millis));
        return minTimeout.compareTo(own.timeout()) > 0 ? view.withTimeout(minTimeout) : view;
    }

    /**
     * Returns a view of this client that adds a header to each request. It ignores {@code
     * Coterie-Attempt}, which must differ for each write.
     */
    public Coterie with(String header, String value) {
        Map<String, String> updated = options.copyOfHeaders();
        updated.put(header, Objects.requireNonNull(value, header + " is null"));
        updated.remove(AttemptTag.HEADER);
        HttpClients.checkHeader(header, value);
        return view(options.withHeaders(updated));
    }

    /**
     * Returns a view for one blocking call. The steps that begin on this thread also make their
     * first attempt on it, so their futures are usually done when they are returned.
     */
    Coterie onCallingThread() {
        return new Coterie(dispatcher, defaults, options, onceRecords, Thread.currentThread());
    }

    Coterie reportingResendsTo(Runnable listener) {
        return view(options.withResends(options.resends().reportedTo(listener)));
    }

    Coterie withoutHeaders(List<String> names) {
        Map<String, String> remaining = options.copyOfHeaders();
        names.forEach(remaining::remove);
        return view(options.withHeaders(remaining));
    }

    /**
     * Returns a view that also has the options of the view from which a bucket of a transaction or
     * a batch comes, such as its fence.
     *
     * @throws IllegalArgumentException if they cannot all act
     */
    Coterie including(Coterie other) {
        if (!dispatcher.transport.equals(other.dispatcher.transport)) {
            throw new IllegalArgumentException("the bucket belongs to another client");
        }
        return options.equals(other.options)
                ? this
                : view(options.including(other.options, defaults));
    }

    ViewOptions options() {
        return options;
    }

    boolean isFenced() {
        return options.headers().containsKey(Lock.FENCING_TOKEN_HEADER);
    }

    /** For the requests in which a node would ignore the fence. */
    private void requireNoFence(String subject) {
        if (isFenced()) {
            throw new IllegalArgumentException(
                    Lock.FENCING_TOKEN_HEADER
                            + " cannot guard "
                            + subject
                            + "; use a client without it");
        }
    }

    /**
     * Returns a view without the quorum and session headers, which a node rejects on strong keys,
     * locks and change feeds.
     */
    Coterie withoutConsistencyHeaders() {
        return withoutHeaders(SESSION_HEADERS).withoutHeaders(QUORUM_HEADERS);
    }

    /**
     * Listings do not support sessions, so they default to a majority read, which finds the keys
     * that a session wrote.
     */
    Coterie forListing() {
        Map<String, String> currentHeaders = options.copyOfHeaders();
        if (!"session".equals(currentHeaders.get("Coterie-Consistency"))
                && !currentHeaders.containsKey("Coterie-Session")) {
            return this;
        }
        return withoutHeaders(SESSION_HEADERS)
                .with("Coterie-R", currentHeaders.getOrDefault("Coterie-R", "quorum"));
    }

    /**
     * Returns a view of this client with another {@linkplain Builder#timeout timeout for each
     * attempt}.
     */
    public Coterie withTimeout(Duration time) {
        return view(options.withTimeout(requireTimeout(time)));
    }

    private static Duration requireTimeout(Duration time) {
        if (time.isNegative() || time.isZero()) {
            throw new IllegalArgumentException("the timeout is " + time + ", but must be positive");
        }
        return time;
    }

    /**
     * Returns a view of this client that records the results of calls with {@code once} in another
     * bucket than {@code coterie-once}.
     */
    public Coterie withOnceBucket(String bucket) {
        return withOnceRecords(new OnceRecords(bucket, onceRecords.ttl()));
    }

    /**
     * Returns a view of this client that keeps the results of calls with {@code once} for another
     * time than one day, from one hour to 36,500 days.
     */
    public Coterie withOnceTtl(Duration ttl) {
        return withOnceRecords(new OnceRecords(onceRecords.bucket(), ttl));
    }

    private Coterie withOnceRecords(OnceRecords records) {
        return new Coterie(dispatcher, defaults, options, records, blockedCaller);
    }

    <T> StrongKey<T> onceRecord(String key, Codec<T> codec) {
        return strongBucket(onceRecords.bucket(), codec).expiring(onceRecords.ttl()).key(key);
    }

    void rejectRequestId() {
        if (options.headers().containsKey(Request.ID_HEADER)) {
            throw new IllegalArgumentException(
                    Request.ID_HEADER
                            + " identifies one write, so give a strong update or transact the"
                            + " argument once instead");
        }
    }

    /** Returns the caller's own request id, or else a new one. */
    String requestId() {
        String own = options.headers().get(Request.ID_HEADER);
        return own == null ? UUID.randomUUID().toString() : own;
    }

    Duration timeout() {
        return options.timeout();
    }

    int attempts() {
        return dispatcher.attempts();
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
        return new Coterie(
                dispatcher.withAddresses(addresses), defaults, options, onceRecords, blockedCaller);
    }

    /**
     * A bucket's ordinary keys.
     *
     * @param merge combines two concurrently written values; it must be commutative, associative
     *     and idempotent
     */
    public <T> Bucket<T> bucket(String name, Codec<T> codec, BinaryOperator<T> merge) {
        Objects.requireNonNull(codec, "the codec is null");
        return new Bucket<>(this, name, codec, merge, WriteExpiry.BUCKET_DEFAULT);
    }

    /**
     * A bucket's ordinary keys, without a merge function. Reading a key that has siblings fails
     * with the code {@code conflict}.
     */
    public <T> Bucket<T> bucket(String name, Codec<T> codec) {
        Objects.requireNonNull(codec, "the codec is null");
        return new Bucket<>(this, name, codec, null, WriteExpiry.BUCKET_DEFAULT);
    }

    /** A bucket's maps of counters, sets, registers and flags. */
    public MapBucket maps(String bucket) {
        return new MapBucket(this, bucket);
    }

    /** A bucket's strong keys. */
    public <T> StrongBucket<T> strongBucket(String name, Codec<T> codec) {
        Objects.requireNonNull(codec, "the codec is null");
        return new StrongBucket<>(
                withoutConsistencyHeaders(), name, codec, WriteExpiry.BUCKET_DEFAULT);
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
        requireNoFence("bucket properties");
        return Request.of(method, "/v1/buckets/" + Request.escape(bucket));
    }

    /** Begins a batch of requests for ordinary keys. */
    public Batch batch() {
        return new Batch(this, InstantSource.system());
    }

    /**
     * Runs the function, and commits its writes if none of the strong keys that it has used, up to
     * 128, has changed. Otherwise it pauses and starts again, for about half a minute, so the
     * function must have no side effects. If it throws, nothing is written. Its result or exception
     * reaches the caller only if all that it has read was current at one moment.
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
        return transactAndGet(keys, withoutResult(body));
    }

    /** Like {@link #transact(Function)}, but reads these keys beforehand, in one snapshot. */
    public <R extends @Nullable Object> CompletableFuture<R> transactAndGet(
            List<? extends StrongKey<?>> keys, Function<TransactionScope, R> body) {
        return Cancellation.write(transact(keys, body, Threads::runCallback));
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
                transact(keys, once, request, resultCodec, body, Threads::runCallback));
    }

    <R extends @Nullable Object> CompletableFuture<R> transact(
            List<? extends StrongKey<?>> keys,
            Function<TransactionScope, R> body,
            Executor executor) {
        return resultOf(
                TransactionScope.run(
                        withoutConsistencyHeaders(),
                        keys,
                        false,
                        executor,
                        tx -> Optional.ofNullable(body.apply(tx))));
    }

    <R extends @Nullable Object> CompletableFuture<R> transact(
            List<? extends StrongKey<?>> keys,
            String once,
            String request,
            Codec<R> codec,
            Function<TransactionScope, R> body,
            Executor executor) {
        return resultOf(
                TransactionScope.runOnce(
                        withoutConsistencyHeaders(),
                        keys,
                        once,
                        request,
                        codec,
                        executor,
                        tx -> Optional.ofNullable(body.apply(tx))));
    }

    @SuppressWarnings("NullAway") // the result is null only if the function has returned null
    private static <R> CompletableFuture<R> resultOf(
            CompletableFuture<TransactionScope.Outcome<R>> call) {
        return Cancellation.map(call, outcome -> outcome.result().orElse(null));
    }

    static Function<TransactionScope, @Nullable Void> withoutResult(
            Consumer<TransactionScope> body) {
        return tx -> {
            body.accept(tx);
            return null;
        };
    }

    /** Begins a transaction that is not retried after a conflict. See also {@link #transact}. */
    public Transaction transaction() {
        return new Transaction(withoutConsistencyHeaders());
    }

    /** Begins a request for a lock that renews itself. */
    public LockBuilder lock(String name) {
        requireNoFence("a lock");
        return new LockBuilder(this, name);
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
        return forCaller(request, send(request, CallPlan.of(request)));
    }

    private static CompletableFuture<Response> forCaller(
            Request request, CompletableFuture<Response> call) {
        return request.isRead() ? call : Cancellation.write(call);
    }

    /** Begins a watch, the read of a feed's page, or the acquisition of a lock. */
    <T> WaitingCall<T> waitingUpTo(Duration limit) {
        return new WaitingCall<>(this::send, dispatcher.transport, limit);
    }

    CompletableFuture<Response> send(Request request, RequestDispatcher.Mode... modes) {
        return send(request, CallPlan.of(request, modes));
    }

    CompletableFuture<Response> send(Request request, CallPlan plan) {
        return dispatcher.send(
                request.withDefaults(options.headers()),
                options.timeout(),
                plan,
                options.resends(),
                Thread.currentThread().equals(blockedCaller));
    }

    /**
     * Without a primary, an overwrite at worst leaves a sibling, but a delete may have removed
     * nothing.
     *
     * @param read a value of {@code Coterie-Partial-Read}, or null if it is unknown
     */
    boolean acceptsPartial(@Nullable String read, boolean isDelete) {
        return !failsOnPartial()
                && ("some-primaries".equals(read) || ("only-fallbacks".equals(read) && !isDelete));
    }

    boolean failsOnPartial() {
        return options.failsOnPartial();
    }

    /** Call this once the write is stored. */
    void failIfPartialIsRejected(boolean isPartial) {
        if (isPartial && failsOnPartial()) {
            throw CoterieException.partial();
        }
    }

    boolean allowsResends() {
        return options.resends().areAllowed();
    }

    boolean resendsWrites() {
        return attempts() > 1 && allowsResends() && !dispatcher.nodes.routing().isPlain();
    }

    /** The replicas of a key that the client can reach, or none without direct routing. */
    List<Endpoint> replicasOf(String target) {
        List<Endpoint> replicas = new ArrayList<>(dispatcher.nodes.replicasOf(target));
        replicas.removeIf(replica -> !replica.isTrusted());
        return replicas;
    }

    /**
     * Like {@link #send}, but completes as soon as the headers arrive. The body is streamed on
     * demand, and reading it blocks.
     */
    public CompletableFuture<Response> open(Request request) {
        return forCaller(request, send(request, RequestDispatcher.Mode.STREAMED));
    }

    /**
     * Closes this client and all its views, without waiting. Requests that are in flight or queued
     * are completed, but not retried, and keep the JVM running until then. Watches, waits for a
     * feed or a lock, and later requests fail with the code {@code closed}.
     */
    @Override
    public void close() {
        dispatcher.close();
    }
}
