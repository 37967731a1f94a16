package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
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
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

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

    enum Trait {
        READ,
        /** It can be sent twice to a bucket that keeps siblings. */
        REPEATABLE,
        /** It has only {@link #ADDITIVE_FIELDS}. */
        ADDITIVE,
        INCREMENT,
        HAS_ID
    }

    /**
     * One request of the batch.
     *
     * @param value the value of a put, or null
     * @param line the request as a line of NDJSON, or null if there is nothing to send
     * @param failure why it has last failed, with an unknown outcome if any call has left one
     */
    @SuppressWarnings("ArrayRecordComponent") // records of this type are never compared
    record Item(
            Bucket<?> bucket,
            String key,
            Set<Trait> traits,
            byte @Nullable [] value,
            byte @Nullable [] line,
            @Nullable CoterieException failure) {
        String target() {
            return bucket.request("GET", key).target();
        }

        List<String> bucketAndKey() {
            return List.of(bucket.name(), key);
        }

        boolean isRead() {
            return traits.contains(Trait.READ);
        }

        boolean isRepeatable() {
            return traits.contains(Trait.REPEATABLE);
        }

        boolean isUnknown() {
            return failure != null && failure.mayHaveApplied();
        }

        boolean commutesWith(Item other) {
            return (isRead() && other.isRead())
                    || (traits.contains(Trait.ADDITIVE) && other.traits.contains(Trait.ADDITIVE));
        }

        Item asUnrepeatable() {
            Set<Trait> changed = EnumSet.copyOf(traits);
            changed.remove(Trait.REPEATABLE);
            return new Item(bucket, key, changed, value, line, failure);
        }

        Item withFailure(@Nullable CoterieException cause) {
            return new Item(bucket, key, traits, value, line, cause);
        }

        /** Gives an increment a request id, unless it has one. */
        Item countingOnce() {
            if (line == null
                    || !traits.contains(Trait.INCREMENT)
                    || traits.contains(Trait.HAS_ID)) {
                return this;
            }
            Set<Trait> changed = EnumSet.copyOf(traits);
            changed.add(Trait.HAS_ID);
            String fields = new String(line, UTF_8).substring(1);
            String withId = "{\"id\":\"" + UUID.randomUUID() + "\"," + fields;
            return new Item(bucket, key, changed, value, withId.getBytes(UTF_8), failure);
        }
    }

    private final Coterie client;

    /**
     * The requests that have not succeeded, by position. The client's threads remove the others. A
     * rejected request stays until a flush has returned its result.
     */
    private final Map<Long, Item> pending = new ConcurrentSkipListMap<>();

    // The rest is guarded by this.
    private long nextPosition;

    /** The requests of the first send after the last addition or flush. Null until that send. */
    private @Nullable List<Item> sent;

    /** Completes once all calls so far have ended. */
    private CompletableFuture<Void> idle = CompletableFuture.completedFuture(null);

    /** Completes once the latest flush has ended. */
    private CompletableFuture<Void> flushed = idle;

    private boolean hasWarned;

    Batch(Coterie client) {
        this.client = client;
    }

    /** Adds a {@linkplain Bucket#get read}. */
    public Batch get(Bucket<?> bucket, String key) {
        return append("get", bucket, key, null, null);
    }

    /** Adds a {@linkplain Bucket#put write that replaces a previously read version}. */
    public <T> Batch put(Bucket<T> bucket, Versioned<T> previous, T value) {
        RoundedReads.requireExact(previous);
        return append(
                "put", bucket, previous.key(), previous.version(), bucket.codec().encode(value));
    }

    /** Adds a {@linkplain Bucket#add write that replaces nothing}. */
    public <T> Batch add(Bucket<T> bucket, String key, T value) {
        return append("put", bucket, key, null, bucket.codec().encode(value));
    }

    /** Adds an {@linkplain Bucket#overwrite overwrite}. */
    public <T> Batch overwrite(Bucket<T> bucket, String key, T value) {
        return append(
                newEntry("put", bucket, key).put("overwrite", true),
                bucket,
                key,
                bucket.codec().encode(value));
    }

    /** Adds a {@linkplain Bucket#delete(String) delete of the key's values}. */
    public Batch delete(Bucket<?> bucket, String key) {
        // The field makes a node before 0.5.0 reject what it would do only in part.
        return append(newEntry("delete", bucket, key).put("overwrite", true), bucket, key, null);
    }

    /** Adds a {@linkplain Bucket#delete(Versioned) delete of a previously read version}. */
    public <T> Batch delete(Bucket<T> bucket, Versioned<T> previous) {
        if (previous.version() == null) {
            // A delete without a context would also remove values written after the read.
            return append(bucket, previous.key(), EnumSet.of(Trait.REPEATABLE), null, null);
        }
        return append("delete", bucket, previous.key(), previous.version(), null);
    }

    /** Adds a {@linkplain MapBucket#getVersioned read of a map}. */
    public Batch get(MapBucket maps, String key) {
        return get(maps.bucket(), key);
    }

    /**
     * Adds an {@linkplain MapBucket#update update of a map}. After an unknown outcome, only another
     * call repeats it. With {@link #send}, its increments then need {@link MapChanges#once()}.
     */
    public Batch update(MapBucket maps, String key, Consumer<MapChanges> changes) {
        ObjectNode entry = newEntry("update", maps.bucket(), key);
        MapChanges.of(changes, () -> UUID.randomUUID().toString()).addTo(entry);
        maps.bucket().expiry().addTo(entry);
        Set<Trait> traits = EnumSet.of(Trait.ADDITIVE);
        entry.fieldNames()
                .forEachRemaining(field -> {
                    if (!ADDITIVE_FIELDS.contains(field)) {
                        traits.remove(Trait.ADDITIVE);
                    }
                });
        if (entry.has("increment")) {
            traits.add(Trait.INCREMENT);
        }
        if (entry.has("id")) {
            traits.add(Trait.HAS_ID);
        }
        return append(maps.bucket(), key, traits, null, entry);
    }

    private static ObjectNode newEntry(String op, Bucket<?> bucket, String key) {
        return DocumentCodec.JSON
                .createObjectNode()
                .put("op", op)
                .put("bucket", bucket.name())
                .put("key", KeyText.escape(key));
    }

    private Batch append(
            String op,
            Bucket<?> bucket,
            String key,
            @Nullable String context,
            byte @Nullable [] value) {
        ObjectNode entry = newEntry(op, bucket, key);
        if (context != null) {
            entry.put("context", context);
        }
        return append(entry, bucket, key, value);
    }

    private Batch append(ObjectNode entry, Bucket<?> bucket, String key, byte @Nullable [] value) {
        if (value != null) {
            entry.put("contentType", bucket.codec().contentType()).put("base64", value);
            bucket.expiry().addTo(entry);
        }
        Set<Trait> traits = EnumSet.noneOf(Trait.class);
        if (entry.path("op").asText().equals("get")) {
            traits.add(Trait.READ);
        }
        if (!entry.has("overwrite")) {
            traits.add(Trait.REPEATABLE);
        }
        return append(bucket, key, traits, value, entry);
    }

    private synchronized Batch append(
            Bucket<?> bucket,
            String key,
            Set<Trait> traits,
            byte @Nullable [] value,
            @Nullable ObjectNode entry) {
        byte[] line = entry == null ? null : (entry + "\n").getBytes(UTF_8);
        pending.put(nextPosition++, new Item(bucket, key, traits, value, line, null));
        sent = null;
        return this;
    }

    /**
     * Sends each request until it has succeeded or was permanently rejected, and never again. One
     * that still fails after this call's retries is {@linkplain Result#isPending pending}, and the
     * next flush sends it. Later requests for its key wait with it.
     *
     * <p>A flush begins once the batch's earlier calls have ended. It gives each increment a
     * {@linkplain MapChanges#once() request id}, so that a resend within 10 minutes counts once.
     * With {@link Options#withoutResends}, it adds no ids, and an unknown outcome is final.
     *
     * @return a result for each request that the batch held when this flush began, in order; check
     *     each one, because the future does not fail
     */
    public synchronized CompletableFuture<List<Result>> flush() {
        Flush flush = new Flush();
        CompletableFuture<List<Result>> result =
                track(after(idle, flush::run), flush::dropRejected);
        flushed = idle;
        return result;
    }

    /** Changes the thread, so that a long line of waiting calls does not overflow the stack. */
    private static CompletableFuture<List<Result>> after(
            CompletableFuture<Void> earlier, Supplier<CompletableFuture<List<Result>>> call) {
        return earlier.isDone()
                ? call.get()
                : Cancellation.compose(
                        earlier.thenRunAsync(() -> {}, Threads::runCallback),
                        ignored -> call.get());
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
                all = all.thenCompose(ignored -> ended.isDone() ? ended : send(round));
            }
            Cancellation.propagate(all, ended);
            return Cancellation.map(all, ignored -> List.copyOf(results.values()));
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
                if (item.failure() != null && isFinal(item.failure())) {
                    results.put(position, new Result(item, List.of(), null, item.failure()));
                } else if (earlier != null) {
                    CoterieException failure =
                            item.isUnknown() ? earlier.asUnknown() : earlier.asNotApplied();
                    results.put(position, new Result(item, List.of(), null, failure).asPending());
                } else {
                    Item next = client.allowsResends() ? item.countingOnce() : item;
                    pending.replace(position, next);
                    ready.put(position, next);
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
                Result result = item.isUnknown() ? next.next().afterResend() : next.next();
                if (result.failure != null && !isFinal(result.failure)) {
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
        sent = null;
        return new TreeMap<>(pending);
    }

    private boolean isFinal(CoterieException failure) {
        return failure.isRejection() || (failure.mayHaveApplied() && !client.allowsResends());
    }

    /**
     * Sends the requests, in several parts if they exceed a node's limits. Each request is retried
     * by the same rules as outside a batch, but overwrites, deletes without a version and updates
     * of maps are not resent after an unknown outcome. The options of the client that created the
     * batch apply.
     *
     * <p>Calling this again sends the requests that have not succeeded, also if the earlier call is
     * cancelled or still running, and any that were added since. If there are none, it sends the
     * whole batch again. Adding a request after a send begins a new batch, without the requests
     * that succeed. The first repetition of an increment that has succeeded logs a warning. {@link
     * #flush} never repeats one, and this call waits for the flushes before it.
     *
     * @return a result for each request of this call, in order; check each one, because the future
     *     does not fail
     */
    public synchronized CompletableFuture<List<Result>> send() {
        return track(after(flushed, this::sendPending), () -> {});
    }

    private synchronized CompletableFuture<List<Result>> sendPending() {
        if (sent == null) {
            sent = List.copyOf(pending.values());
        } else if (pending.isEmpty()) {
            warnOfIncrements(sent);
            // At new positions, which a late success of an earlier call does not remove.
            sent.forEach(item -> pending.put(nextPosition++, item.withFailure(null)));
        }
        SortedMap<Long, Item> items = new TreeMap<>();
        // A later write of these keys is not resent, because the repeated read would see it.
        Set<List<String>> readKeys = new HashSet<>();
        pending.forEach((position, item) -> {
            if (item.isRead()) {
                readKeys.add(item.bucketAndKey());
            }
            boolean followsRead = !item.isRead() && readKeys.contains(item.bucketAndKey());
            items.put(position, followsRead ? item.asUnrepeatable() : item);
        });
        return Cancellation.map(start(items), this::markPending);
    }

    private List<Result> markPending(List<Result> results) {
        return results.stream()
                .map(each ->
                        each.failure == null || isFinal(each.failure) ? each : each.asPending())
                .toList();
    }

    private void warnOfIncrements(List<Item> repeated) {
        for (Item item : repeated) {
            if (!hasWarned && item.traits().contains(Trait.INCREMENT)) {
                hasWarned = true;
                System.getLogger("coterie.client")
                        .log(
                                System.Logger.Level.WARNING,
                                "send repeats an increment in the bucket '"
                                        + item.bucket().name()
                                        + "' that has succeeded, so it can count again; use flush"
                                        + " to send only what is pending");
            }
        }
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
                        CoterieException overall =
                                items.get(i).isUnknown() ? failure.asUnknown() : failure;
                        pending.computeIfPresent(
                                positions.get(i), (position, item) -> item.withFailure(overall));
                    }
                };
        return new BatchSender(client, items, listener).send();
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
        var unused =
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

    /** Like {@link #send}, but fails with the first request's failure, if there is one. */
    public CompletableFuture<List<Result>> sendOrFail() {
        return Cancellation.write(
                Cancellation.map(
                        send(),
                        results -> {
                            results.forEach(Result::requireSuccess);
                            return results;
                        }));
    }

    /** The result of one request. */
    public static final class Result {

        private final Item item;
        private final List<byte[]> values;
        private final @Nullable String context;
        private final @Nullable CoterieException failure;
        private final boolean resent;
        private final boolean isPartial;
        private final boolean isPending;

        Result(
                Item item,
                List<byte[]> values,
                @Nullable String context,
                @Nullable CoterieException failure) {
            this(item, values, context, failure, false, false, false);
        }

        private Result(
                Item item,
                List<byte[]> values,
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
        Result afterResend() {
            return failure == null
                    ? new Result(item, values, context, null, true, isPartial, false)
                    : new Result(item, values, context, failure.asUnknown());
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
            requireSuccess();
            return bucket.mergeSiblings(item.key(), values.stream(), context)
                    .markPartialIf(isPartial);
        }

        /** Like {@link #get(Bucket)}, for the read of a map. */
        public Versioned<MapValue> get(MapBucket maps) {
            return get(maps.bucket());
        }

        private void requireSuccess() {
            if (failure != null) {
                throw failure;
            }
        }
    }
}
