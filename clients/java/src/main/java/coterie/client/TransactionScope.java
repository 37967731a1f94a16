package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The keys of one attempt of {@link Coterie#transact}. Reads see the attempt's own writes. Writes
 * take effect together when the function returns, if no key has changed since it was read. It is
 * thread-safe.
 */
public final class TransactionScope {

    private static final int MAX_KEYS = 128;

    /** What was read for a key. */
    private record Read(Versioned<StoredValue> stored, Optional<Instant> expiresAt) {

        static Read of(
                StrongKey<?> key,
                Optional<StoredValue> value,
                @Nullable String version,
                Optional<Instant> expiresAt) {
            Versioned<StoredValue> stored = new Versioned<>(key.key(), value, version);
            return new Read(
                    stored.withContentType(value.map(StoredValue::contentType).orElse(null)),
                    expiresAt);
        }

        Read withLoss(String loss) {
            return new Read(stored.withLoss(() -> Optional.of(loss)), expiresAt);
        }
    }

    /**
     * @param thrown the function's exception, which must count neither as a conflict nor as an
     *     outage
     * @param version null if nothing was written
     */
    record Outcome<R>(Optional<R> result, @Nullable Throwable thrown, @Nullable String version) {

        private Outcome<R> withVersion(Optional<String> committed) {
            return new Outcome<>(result, thrown, committed.orElse(null));
        }

        CompletableFuture<Outcome<R>> orFailure() {
            return thrown == null
                    ? CompletableFuture.completedFuture(this)
                    : CompletableFuture.failedFuture(thrown);
        }
    }

    /** Has the options of every bucket that was used so far, such as a fence. */
    private volatile ClientView client;

    private final ContendedCall<?> call;
    private final Set<StrongKey<?>> used = new HashSet<>();
    private final Map<StrongKey<?>, Read> readSet = new LinkedHashMap<>();

    /** A delete has no value. */
    private final Map<StrongKey<?>, Optional<StoredValue>> writeSet = new LinkedHashMap<>();

    /** The keys that do not keep the expiry that was read. */
    private final Map<StrongKey<?>, WriteExpiry> expiries = new HashMap<>();

    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private int requests;
    private int pendingReads;
    private boolean isOpen = true;
    private boolean hasReturned;

    /** Fails the attempt, even if the function catches it. */
    private @Nullable RuntimeException failure;

    TransactionScope(ClientView client, ContendedCall<?> call) {
        this.client = client;
        this.call = call;
    }

    static ClientView including(ClientView client, List<? extends StrongKey<?>> keys) {
        ClientView view = client;
        for (StrongKey<?> key : keys) {
            view = view.including(key.bucket().client());
        }
        view.rejectRequestId();
        return view;
    }

    <R> CompletableFuture<Outcome<R>> attempt(
            List<StrongKey<?>> declared,
            Executor executor,
            Function<TransactionScope, Optional<R>> body) {
        declared.forEach(this::use);
        CompletableFuture<Outcome<R>> attempt =
                Cancellation.readThenWrite(
                        read(declared),
                        executor,
                        reads -> {
                            remember(reads);
                            Outcome<R> outcome = outcomeOf(body);
                            return () -> Cancellation.map(finish(), outcome::withVersion);
                        });
        Cancellation.propagate(attempt, ended);
        return attempt;
    }

    private <R> Outcome<R> outcomeOf(Function<TransactionScope, Optional<R>> body) {
        Outcome<R> outcome;
        try {
            outcome = new Outcome<>(body.apply(this), null, null);
        } catch (Throwable thrown) {
            outcome = new Outcome<>(Optional.empty(), thrown, null);
        }
        close(outcome.thrown() == null);
        return outcome;
    }

    /**
     * Returns the key's value, or empty if it has none. The first call for a key that was neither
     * declared nor written waits for a read.
     */
    public <T> Optional<T> get(StrongKey<T> key) {
        readUnlessKnown(key, writeSet);
        return decode(key);
    }

    /**
     * Returns when the value that {@link #get} returns expires, or empty if it never does, or there
     * is none. The time of a written value is an estimate, and omits the bucket's default, which
     * only the nodes know.
     */
    public Optional<Instant> expiresAt(StrongKey<?> key) {
        readUnlessKnown(key, expiries);
        return expiryOf(key).time();
    }

    /** Like {@link #increment(StrongKey, long, IncrementOptions)}, without options. */
    public OptionalLong increment(StrongKey<?> key, long amount) {
        return increment(key, amount, IncrementOptions.DEFAULT);
    }

    /**
     * Reads and writes a key by the rules of {@link StrongBucket#increment(String, long,
     * IncrementOptions)}. The options must have no id, because that belongs to the whole
     * transaction.
     *
     * @return the new value, or empty if it would be outside the limits
     */
    public OptionalLong increment(StrongKey<?> key, long amount, IncrementOptions options) {
        options.rejectRequestId();
        readUnlessKnown(key, writeSet);
        return add(key, amount, options);
    }

    private synchronized OptionalLong add(StrongKey<?> key, long amount, IncrementOptions options) {
        requireOpen();
        Optional<StoredValue> old = current(key);
        OptionalLong sum =
                options.sum(old.map(value -> value.toInteger(key.key())).orElse(0L), amount);
        if (sum.isPresent()) {
            String type = old.map(StoredValue::contentType).orElse("application/json");
            writeSet.put(
                    key,
                    Optional.of(
                            new StoredValue(Long.toString(sum.getAsLong()).getBytes(UTF_8), type)));
            if (old.isEmpty()) {
                expiries.put(key, options.expiryOr(key.bucket().expiry()));
            }
        }
        return sum;
    }

    private synchronized WriteExpiry expiryOf(StrongKey<?> key) {
        return Objects.requireNonNullElseGet(
                expiries.get(key),
                () -> {
                    Read read = Objects.requireNonNull(readSet.get(key));
                    return WriteExpiry.keeping(read.stored().version() != null, read.expiresAt());
                });
    }

    /** Sets the key's value. It keeps its expiry, unless the key's bucket view sets one. */
    public <T> void put(StrongKey<T> key, T value) {
        Codec<T> codec = key.bucket().codec();
        putEncoded(
                key,
                seen(key)
                        .map(read -> codec.encodeReplacing(read, value))
                        .orElseGet(() -> codec.encodeWithType(value)));
    }

    private synchronized Optional<Versioned<StoredValue>> seen(StrongKey<?> key) {
        return Optional.ofNullable(readSet.get(key)).map(Read::stored);
    }

    synchronized void putEncoded(StrongKey<?> key, StoredValue value) {
        use(key);
        writeSet.put(key, Optional.of(value));
        if (!key.bucket().expiry().equals(WriteExpiry.BUCKET_DEFAULT)) {
            expiries.put(key, key.bucket().expiry());
        }
    }

    /** Deletes the key. */
    public synchronized void delete(StrongKey<?> key) {
        use(key);
        writeSet.put(key, Optional.empty());
        expiries.put(key, WriteExpiry.BUCKET_DEFAULT);
    }

    /** What was read for the record of once. One that exists is final, so it needs no check. */
    synchronized Versioned<StoredValue> recorded(StrongKey<?> record) {
        Versioned<StoredValue> read = stored(record);
        if (read.value().isPresent()) {
            readSet.remove(record);
        }
        return read;
    }

    /** What was read for a key. */
    private synchronized Versioned<StoredValue> stored(StrongKey<?> key) {
        return Objects.requireNonNull(readSet.get(key)).stored();
    }

    /**
     * @param written what the function has set itself, and thus needs no read
     */
    private void readUnlessKnown(StrongKey<?> key, Map<StrongKey<?>, ?> written) {
        if (needsRead(key, written)) {
            awaitRead(key);
        }
    }

    /** If so, {@link #awaitRead} must follow. */
    private synchronized boolean needsRead(StrongKey<?> key, Map<StrongKey<?>, ?> written) {
        use(key);
        boolean isKnown = readSet.containsKey(key) || written.containsKey(key);
        pendingReads += isKnown ? 0 : 1;
        return !isKnown;
    }

    /** Takes over the options of a key's bucket, and counts the key towards the limit. */
    private synchronized void use(StrongKey<?> key) {
        requireOpen();
        try {
            client = including(client, List.of(key));
        } catch (IllegalArgumentException e) {
            throw fail(e);
        }
        if (used.size() == MAX_KEYS && !used.contains(key)) {
            throw fail(
                    new IllegalArgumentException(
                            "a transaction is limited to "
                                    + MAX_KEYS
                                    + " keys, including the record of once"));
        }
        used.add(key);
        call.use(key);
    }

    private synchronized <T> Optional<T> decode(StrongKey<T> key) {
        Codec<T> codec = key.bucket().codec().forUpdate();
        return current(key)
                .map(value ->
                        codec.decode(
                                key.key(),
                                value,
                                loss ->
                                        readSet.computeIfPresent(
                                                key, (_, read) -> read.withLoss(loss))));
    }

    /** The value that the function sees. */
    private synchronized Optional<StoredValue> current(StrongKey<?> key) {
        return Objects.requireNonNullElseGet(writeSet.get(key), () -> stored(key).value());
    }

    private void awaitRead(StrongKey<?> key) {
        try {
            if (ended.isDone()) {
                throw new CancellationException("the transaction was cancelled");
            }
            CompletableFuture<Map<StrongKey<?>, Read>> read = read(List.of(key));
            Cancellation.propagate(ended, read);
            remember(CallingThread.await(read));
        } catch (CoterieException e) {
            throw fail(e.asNotApplied());
        } catch (RuntimeException e) {
            throw fail(e);
        } finally {
            endRead();
        }
    }

    private synchronized void endRead() {
        pendingReads--;
    }

    /** Of concurrent reads of a key, the first one counts. */
    private synchronized void remember(Map<StrongKey<?>, Read> reads) {
        requireOpen();
        requests += reads.isEmpty() ? 0 : 1;
        reads.forEach(readSet::putIfAbsent);
    }

    private synchronized RuntimeException fail(RuntimeException cause) {
        if (isOpen && failure == null) {
            failure = cause;
        }
        return cause;
    }

    private synchronized void requireOpen() {
        if (!isOpen) {
            throw onUnfinishedWork();
        }
    }

    private synchronized void close(boolean returns) {
        isOpen = false;
        hasReturned = returns;
        if (pendingReads > 0) {
            var _ = onUnfinishedWork();
        }
    }

    /** A commit would lack the writes of a task that the function has not waited for. */
    private IllegalStateException onUnfinishedWork() {
        IllegalStateException error =
                new IllegalStateException(
                        "the transaction's function has already returned, but must wait for all its reads and writes");
        if (hasReturned && failure == null) {
            failure = error;
        }
        return error;
    }

    /** Reads a single key without a snapshot, which takes two rounds and may hold the key. */
    private CompletableFuture<Map<StrongKey<?>, Read>> read(List<StrongKey<?>> keys) {
        // A snapshot does not accept a fencing token. The commit carries the token, and fails if a
        // key has changed.
        ClientView reader = client.withoutHeaders(List.of(Request.FENCE_HEADER));
        if (keys.isEmpty()) {
            return CompletableFuture.completedFuture(Map.of());
        }
        if (keys.size() > 1) {
            return Cancellation.map(
                    StrongBucket.sendSnapshot(reader, keys), response -> readsOf(keys, response));
        }
        StrongKey<?> key = keys.get(0);
        return Cancellation.map(
                reader.send(key.bucket().request("GET", key.key())),
                response ->
                        Map.of(
                                key,
                                Read.of(
                                        key,
                                        StoredValue.of(response),
                                        response.isAbsent()
                                                ? null
                                                : StrongBucket.versionOf(response),
                                        WriteExpiry.reportedExpiry(response))));
    }

    private static Map<StrongKey<?>, Read> readsOf(List<StrongKey<?>> keys, Response snapshot) {
        List<DocumentCodec.Entry> entries = DocumentCodec.readEntries(snapshot.successful().body());
        JsonNode fields = snapshot.document().path("keys");
        Map<StrongKey<?>, Read> reads = new LinkedHashMap<>();
        for (int i = 0; i < keys.size(); i++) {
            Optional<String> time =
                    Optional.ofNullable(fields.path(i).path("expiresAt").stringValue(null));
            DocumentCodec.Entry entry = entries.get(i);
            reads.put(
                    keys.get(i),
                    Read.of(keys.get(i), entry.value(), entry.version(), time.map(Instant::parse)));
        }
        return reads;
    }

    /**
     * Returns the version of the writes, if there are any. Fails with {@code precondition-failed}
     * if the function has seen values that are no longer current.
     */
    private synchronized CompletableFuture<Optional<String>> finish() {
        RuntimeException cause = failure;
        // Only a commit carries the fence, so it is needed even for keys that were only read.
        boolean needsCommit = !writeSet.isEmpty() || (client.isFenced() && !readSet.isEmpty());
        if (hasReturned && cause == null && needsCommit) {
            boolean writes = !writeSet.isEmpty();
            List<StrongKey<?>> unread = new ArrayList<>(writeSet.keySet());
            unread.removeIf(readSet::containsKey);
            return Cancellation.map(
                    Cancellation.compose(read(unread), this::commit),
                    version -> writes ? Optional.of(version) : Optional.empty());
        }
        return Cancellation.map(
                read(requests > 1 ? List.copyOf(readSet.keySet()) : List.of()),
                current -> {
                    current.forEach(this::requireUnchanged);
                    if (cause != null) {
                        throw cause;
                    }
                    return Optional.empty();
                });
    }

    private void requireUnchanged(StrongKey<?> key, Read current) {
        if (!Objects.equals(current.stored().version(), stored(key).version())) {
            throw CoterieException.contended();
        }
    }

    private synchronized CompletableFuture<String> commit(Map<StrongKey<?>, Read> lastReads) {
        if (failure != null) {
            throw failure;
        }
        readSet.putAll(lastReads);
        Transaction transaction = new Transaction(client);
        readSet.forEach((key, read) -> {
            if (!writeSet.containsKey(key)) {
                transaction.addEntry(key.bucket(), read.stored());
            } else {
                transaction.write(
                        key.bucket().withExpiry(expiryOf(key)),
                        read.stored(),
                        current(key).orElse(null));
            }
        });
        call.beginCommit();
        return transaction.commit();
    }
}
