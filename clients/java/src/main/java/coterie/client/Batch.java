package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.client.internal.AttemptTag;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ObjectNode;

/**
 * Many requests for ordinary keys, sent together. A batch is not atomic: each request has its own
 * result. Requests for the same key run in order. It is thread-safe, so a timer can {@link #flush}
 * it while other threads add requests.
 *
 * <pre>{@code
 * List<Batch.Result> results = coterie.batch().add(notes, "a", "text").get(notes, "b").flush().join();
 * Optional<String> b = results.get(1).get(notes).value();
 * }</pre>
 */
public final class Batch {

    /** The fields of a map update that only adds, so that its order among such updates is free. */
    private static final Set<String> ADDITIVE_FIELDS =
            Set.of("op", "bucket", "key", "id", "increment", "add", "enable");

    /** A node remembers a write for 10 minutes. The last of them is left for the resend itself. */
    private static final long MAX_ID_AGE_MILLIS = 9 * 60_000;

    enum Kind {
        READ,
        /** It has only {@link #ADDITIVE_FIELDS}. */
        ADDITIVE,
        OTHER_WRITE
    }

    /**
     * One request of the batch.
     *
     * @param view has the options of the batch and of the bucket
     * @param value the value of a put, or null
     * @param line the request as a line of NDJSON, or null if there is nothing to send
     * @param failure why it has last failed, with an unknown outcome if any call has left one
     * @param tag that of the earliest part that may have applied it
     */
    @SuppressWarnings("ArrayRecordComponent") // records of this type are never compared
    record Item(
            ClientView view,
            Bucket<?> bucket,
            String key,
            Kind kind,
            @Nullable StoredValue value,
            byte @Nullable [] line,
            @Nullable CoterieException failure,
            AtomicReference<@Nullable AttemptTag> tag) {
        String target() {
            return bucket.request("GET", key).target();
        }

        List<String> bucketAndKey() {
            return List.of(bucket.name(), key);
        }

        boolean isRead() {
            return kind == Kind.READ;
        }

        boolean isUnknown() {
            return failure != null && failure.mayHaveApplied();
        }

        /** Whether this failure ends the request, so that no flush sends it again. */
        boolean endsWith(CoterieException cause) {
            return cause.isRejection() || (cause.mayHaveApplied() && !view.allowsResends());
        }

        boolean commutesWith(Item other) {
            return kind == other.kind && kind != Kind.OTHER_WRITE;
        }

        Item withFailure(CoterieException cause) {
            return new Item(view, bucket, key, kind, value, line, cause, tag);
        }

        /** Whether the nodes may no longer remember its earlier attempts. */
        boolean isTooOldToResend() {
            AttemptTag earliest = tag.get();
            return earliest != null && earliest.ageMillis() > MAX_ID_AGE_MILLIS;
        }
    }

    private final InstantSource clock;

    private final ClientView client;

    /**
     * The requests that have not succeeded, by position. The client's threads remove the others. A
     * rejected request stays until a flush has returned its result.
     */
    private final Map<Long, Item> pending = new ConcurrentSkipListMap<>();

    // The rest is guarded by this.
    private long nextPosition;

    /** Completes once all flushes so far have ended. */
    private CompletableFuture<Void> idle = CompletableFuture.completedFuture(null);

    Batch(ClientView client, InstantSource clock) {
        this.client = client;
        this.clock = clock;
    }

    /** Adds a {@linkplain Bucket#get read}. */
    public Batch get(Bucket<?> bucket, String key) {
        return append(newEntry("get", bucket, key), bucket, key, null);
    }

    /** Adds a {@linkplain Bucket#put write that replaces a previously read version}. */
    public <T> Batch put(Bucket<T> bucket, Versioned<T> previous, T value) {
        StoredValue encoded = bucket.codec().encodeReplacing(previous, value);
        ObjectNode entry = newEntry("put", bucket, previous.key());
        if (previous.version() != null) {
            entry.put("context", previous.version());
        }
        return append(entry, bucket, previous.key(), encoded);
    }

    /** Adds a {@linkplain Bucket#add write that replaces nothing}. */
    public <T> Batch add(Bucket<T> bucket, String key, T value) {
        return put(bucket, new Versioned<>(key, Optional.empty(), null), value);
    }

    /** Adds an {@linkplain Bucket#overwrite overwrite}. */
    public <T> Batch overwrite(Bucket<T> bucket, String key, T value) {
        return append(
                newEntry("put", bucket, key).put("overwrite", true),
                bucket,
                key,
                bucket.codec().encodeWithType(value));
    }

    /** Adds a {@linkplain Bucket#delete(String) delete of the key's values}. */
    public Batch delete(Bucket<?> bucket, String key) {
        return append(newEntry("delete", bucket, key).put("overwrite", true), bucket, key, null);
    }

    /** Adds a {@linkplain Bucket#delete(Versioned) delete of a previously read version}. */
    public <T> Batch delete(Bucket<T> bucket, Versioned<T> previous) {
        if (previous.version() == null) {
            // A delete without a context would also remove values written after the read.
            return append(bucket, previous.key(), Kind.OTHER_WRITE, null, null);
        }
        ObjectNode entry =
                newEntry("delete", bucket, previous.key()).put("context", previous.version());
        return append(entry, bucket, previous.key(), null);
    }

    /** Adds a {@linkplain MapBucket#getVersioned read of a map}. */
    public Batch get(MapBucket maps, String key) {
        return get(maps.bucket(), key);
    }

    /** Adds an {@linkplain MapBucket#update update of a map}. */
    public Batch update(MapBucket maps, String key, Consumer<MapChanges> changes) {
        ObjectNode entry = newEntry("update", maps.bucket(), key);
        MapChanges update =
                MapChanges.of(changes, () -> UUID.randomUUID().toString())
                        .carrying(maps.bucket().expiry());
        if (update.isEmpty()) {
            return append(maps.bucket(), key, Kind.ADDITIVE, null, null);
        }
        if (client.including(maps.bucket().client()).allowsResends()) {
            update.once();
        }
        update.addTo(entry);
        maps.bucket().expiry().addTo(entry);
        boolean isAdditive =
                entry.properties().stream()
                        .allMatch(field -> ADDITIVE_FIELDS.contains(field.getKey()));
        return append(
                maps.bucket(), key, isAdditive ? Kind.ADDITIVE : Kind.OTHER_WRITE, null, entry);
    }

    private static ObjectNode newEntry(String op, Bucket<?> bucket, String key) {
        return DocumentCodec.JSON
                .createObjectNode()
                .put("op", op)
                .put("bucket", bucket.name())
                .put("key", KeyText.escape(key));
    }

    private Batch append(
            ObjectNode entry, Bucket<?> bucket, String key, @Nullable StoredValue value) {
        if (value != null) {
            entry.put("contentType", value.contentType()).put("base64", value.bytes());
            bucket.expiry().addTo(entry);
        }
        boolean isRead = entry.path("op").asString().equals("get");
        return append(bucket, key, isRead ? Kind.READ : Kind.OTHER_WRITE, value, entry);
    }

    private synchronized Batch append(
            Bucket<?> bucket,
            String key,
            Kind kind,
            @Nullable StoredValue value,
            @Nullable ObjectNode entry) {
        byte[] line = entry == null ? null : (entry + "\n").getBytes(UTF_8);
        ClientView view = client.including(bucket.client());
        pending.put(
                nextPosition++,
                new Item(view, bucket, key, kind, value, line, null, new AtomicReference<>()));
        return this;
    }

    /**
     * Sends each request until it has succeeded or was permanently rejected, and never again. One
     * that still fails after this call's retries is {@linkplain Result#isPending pending}, and the
     * next flush sends it. Later requests for its key wait with it.
     *
     * <p>A flush begins once the batch's earlier flushes have ended. Each request has the options
     * of its bucket, and of the view that created the batch. A write takes effect once, so each map
     * update has a {@linkplain MapChanges#once() request id}. If a write's outcome is still unknown
     * after 9 minutes, it fails with the code {@code id-expired}. With {@link
     * Options#withoutResends}, the batch adds no ids, and an unknown outcome is final.
     *
     * @return a result for each request that the batch held when this flush began, in order; check
     *     each one, because the future does not fail
     */
    public CompletableFuture<List<Result>> flush() {
        return runFlush(results -> results);
    }

    /** Another name for {@link #flush()}. */
    public CompletableFuture<List<Result>> send() {
        return flush();
    }

    /**
     * Like {@link #flush()}, but fails with the first failure, whose {@link
     * CoterieException#mayHaveApplied} is about all requests of this call. A rejected request is
     * not sent again, but fails every such call until {@code flush} has returned its result.
     */
    public CompletableFuture<List<Result>> sendOrFail() {
        return runFlush(Batch::requireSuccess);
    }

    private static List<Result> requireSuccess(List<Result> results) {
        for (Result result : results) {
            if (result.failure != null) {
                boolean mayHaveApplied =
                        results.stream()
                                .anyMatch(each ->
                                        each.isUnknown()
                                                || (each.failure == null && !each.item.isRead()));
                throw mayHaveApplied ? result.failure.asUnknown() : result.failure;
            }
        }
        return results;
    }

    private synchronized CompletableFuture<List<Result>> runFlush(
            UnaryOperator<List<Result>> check) {
        Flush flush = new Flush();
        return track(Cancellation.map(after(idle, flush::run), check), flush::dropRejected);
    }

    /** Changes the thread, so that a long line of waiting calls does not overflow the stack. */
    private static CompletableFuture<List<Result>> after(
            CompletableFuture<Void> earlier, Supplier<CompletableFuture<List<Result>>> call) {
        return earlier.isDone()
                ? call.get()
                : Cancellation.compose(
                        earlier.thenRunAsync(() -> {}, Threads::runCallback), _ -> call.get());
    }

    /** One flush. The rounds run one after the other, and each request is in one of them. */
    private final class Flush {

        private final SortedMap<Long, Result> results = new ConcurrentSkipListMap<>();

        /** The failure of each key that has a pending request. */
        private final Map<List<String>, CoterieException> heldKeys = new ConcurrentHashMap<>();

        private final CompletableFuture<Void> ended = new CompletableFuture<>();

        CompletableFuture<List<Result>> run() {
            CompletableFuture<Void> all = CompletableFuture.completedFuture(null);
            // Plain stages complete without recursion, however many rounds there are.
            for (SortedMap<Long, Item> round : splitIntoRounds(beginFlush())) {
                all = all.thenCompose(_ -> ended.isDone() ? ended : send(round));
            }
            Cancellation.propagate(all, ended);
            return Cancellation.map(all, _ -> List.copyOf(results.values()));
        }

        /**
         * A node continues with a key's next request after a failure, and the resend would then
         * reorder them. So they share a round only if their order does not matter.
         */
        private List<SortedMap<Long, Item>> splitIntoRounds(SortedMap<Long, Item> items) {
            record Latest(Item item, int round) {}
            Map<List<String>, Latest> latest = new HashMap<>();
            List<SortedMap<Long, Item>> rounds = new ArrayList<>();
            items.forEach((position, item) -> {
                Latest last = latest.get(item.bucketAndKey());
                int round =
                        last == null ? 0 : last.round() + (item.commutesWith(last.item()) ? 0 : 1);
                latest.put(item.bucketAndKey(), new Latest(item, round));
                if (round == rounds.size()) {
                    rounds.add(new TreeMap<>());
                }
                rounds.get(round).put(position, item);
            });
            return rounds;
        }

        private CompletableFuture<Void> send(SortedMap<Long, Item> round) {
            SortedMap<Long, Item> ready = new TreeMap<>();
            round.forEach((position, item) -> {
                CoterieException earlier = heldKeys.get(item.bucketAndKey());
                if (item.failure() != null && item.endsWith(item.failure())) {
                    results.put(position, new Result(item, List.of(), null, item.failure()));
                } else if (earlier != null) {
                    CoterieException failure =
                            item.isUnknown() ? earlier.asUnknown() : earlier.asNotApplied();
                    results.put(position, new Result(item, List.of(), null, failure).asPending());
                } else {
                    ready.put(position, item);
                }
            });
            CompletableFuture<Void> step =
                    Cancellation.accept(start(ready), outcomes -> store(ready, outcomes));
            Cancellation.propagate(ended, step);
            return step;
        }

        private void store(SortedMap<Long, Item> items, List<Result> outcomes) {
            Iterator<Result> next = outcomes.iterator();
            items.forEach((position, item) -> {
                Result result = next.next();
                if (result.failure != null && !item.endsWith(result.failure)) {
                    heldKeys.put(item.bucketAndKey(), result.failure);
                    result = result.asPending();
                }
                results.put(position, result);
            });
        }

        void dropRejected() {
            results.forEach((position, result) -> {
                if (!result.isPending) {
                    pending.remove(position);
                }
            });
        }
    }

    private synchronized SortedMap<Long, Item> beginFlush() {
        return new TreeMap<>(pending);
    }

    /** Sends these requests, and keeps {@link #pending} current, also if the call is cancelled. */
    private CompletableFuture<List<Result>> start(SortedMap<Long, Item> requests) {
        List<Long> positions = List.copyOf(requests.keySet());
        List<Item> items = List.copyOf(requests.values());
        BiConsumer<Integer, @Nullable CoterieException> listener =
                (i, failure) -> {
                    if (failure == null) {
                        pending.remove(positions.get(i));
                    } else {
                        pending.computeIfPresent(
                                positions.get(i), (position, item) -> item.withFailure(failure));
                    }
                };
        return new BatchSender(clock, items, listener).send();
    }

    /**
     * Returns the caller's future. The call has ended before that completes, so a callback can wait
     * for another flush.
     *
     * @param onDelivery runs unless the caller has stopped waiting for the results
     */
    private CompletableFuture<List<Result>> track(
            CompletableFuture<List<Result>> call, Runnable onDelivery) {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        idle = CompletableFuture.allOf(idle, ended);
        CompletableFuture<List<Result>> relay = new CompletableFuture<>();
        CompletableFuture<List<Result>> result = Cancellation.write(relay);
        Cancellation.propagate(relay, call);
        var _ =
                call.whenComplete((results, failure) -> {
                    if (failure == null && !result.isDone()) {
                        onDelivery.run();
                    }
                    ended.complete(null);
                    if (failure == null) {
                        relay.complete(results);
                    } else {
                        relay.completeExceptionally(failure);
                    }
                });
        return result;
    }

    /** The result of one request. */
    public static final class Result {

        private final Item item;
        private final List<StoredValue> values;
        private final @Nullable String context;
        private final @Nullable CoterieException failure;
        private final boolean resent;
        private final boolean isPartial;
        private final boolean isPending;

        Result(
                Item item,
                List<StoredValue> values,
                @Nullable String context,
                @Nullable CoterieException failure) {
            this(item, values, context, failure, false, false, false);
        }

        private Result(
                Item item,
                List<StoredValue> values,
                @Nullable String context,
                @Nullable CoterieException failure,
                boolean resent,
                boolean isPartial,
                boolean isPending) {
            this.item = item;
            this.values = values;
            this.context = context;
            this.failure = failure;
            this.resent = resent;
            this.isPartial = isPartial;
            this.isPending = isPending;
        }

        boolean isUnknown() {
            return failure != null && failure.mayHaveApplied();
        }

        Result asPartial() {
            return new Result(item, values, context, failure, resent, true, isPending);
        }

        private Result asPending() {
            return new Result(item, values, context, failure, resent, isPartial, true);
        }

        /** A failure does not undo the earlier attempt, whose outcome is unknown. */
        Result afterResend(@Nullable CoterieException earlier) {
            return failure == null
                    ? new Result(item, values, context, null, true, isPartial, false)
                    : new Result(
                            item,
                            values,
                            context,
                            failure.resentAfter(earlier == null ? null : earlier.getMessage())
                                    .asUnknown());
        }

        /** Whether this write succeeded after it was {@linkplain Tracked#resent resent}. */
        public boolean resent() {
            return resent;
        }

        /** Whether the request has failed for now, so that the next flush sends it again. */
        public boolean isPending() {
            return isPending;
        }

        /** The key of the request. */
        public String key() {
            return item.key();
        }

        /** Why the request failed, or empty if it succeeded. A read of a missing key succeeds. */
        public Optional<CoterieException> failure() {
            return Optional.ofNullable(failure);
        }

        /**
         * Returns what the same method of the bucket would have returned.
         *
         * @throws CoterieException if the request failed
         * @throws IllegalArgumentException if the request was for another bucket
         */
        public <T> Versioned<T> get(Bucket<T> bucket) {
            if (!bucket.name().equals(item.bucket().name())) {
                throw new IllegalArgumentException(
                        "the result belongs to the bucket '"
                                + item.bucket().name()
                                + "', not to '"
                                + bucket.name()
                                + "'");
            }
            if (failure != null) {
                throw failure;
            }
            return bucket.mergeSiblings(item.key(), values, context).withPartial(isPartial);
        }

        /** Like {@link #get(Bucket)}, for the read of a map. */
        public Versioned<MapValue> get(MapBucket maps) {
            return get(maps.bucket());
        }
    }
}
