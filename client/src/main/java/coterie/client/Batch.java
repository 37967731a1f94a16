package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Many requests for ordinary keys, sent together. A batch is not atomic: each request has its own
 * result. Requests for the same key run in order. Not thread-safe.
 *
 * <pre>{@code
 * List<Batch.Result> results = coterie.batch().add(notes, "a", "text").get(notes, "b").send().join();
 * Optional<String> b = results.get(1).get(notes).value();
 * }</pre>
 */
public final class Batch {

    /**
     * One request of the batch.
     *
     * @param isRepeatable whether it can be sent twice to a bucket that keeps siblings
     * @param value the value of a put, or null
     * @param line the request as a line of NDJSON, or null if there is nothing to send
     */
    @SuppressWarnings("ArrayRecordComponent") // records of this type are never compared
    record Item(
            Bucket<?> bucket,
            String key,
            boolean isRead,
            boolean isRepeatable,
            byte @Nullable [] value,
            byte @Nullable [] line) {
        String target() {
            return bucket.request("GET", key).target();
        }

        Item asUnrepeatable() {
            return new Item(bucket, key, isRead, false, value, line);
        }
    }

    private final Coterie client;

    /**
     * The requests that have not succeeded, by position. The client's threads remove the others.
     */
    private final Map<Long, Item> pending = new ConcurrentSkipListMap<>();

    private long nextPosition;

    /** The requests of the first send after the last addition. Null until that send. */
    private @Nullable List<Item> sent;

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
            return append(new Item(bucket, previous.key(), false, true, null, null));
        }
        return append("delete", bucket, previous.key(), previous.version(), null);
    }

    /** Adds a {@linkplain MapBucket#getVersioned read of a map}. */
    public Batch get(MapBucket maps, String key) {
        return get(maps.bucket(), key);
    }

    /**
     * Adds an {@linkplain MapBucket#update update of a map}. It is not retried after an unknown
     * outcome, but with {@link MapChanges#once()} you can send the batch again.
     */
    public Batch update(MapBucket maps, String key, Consumer<MapChanges> changes) {
        ObjectNode entry = newEntry("update", maps.bucket(), key);
        MapChanges.of(changes, () -> UUID.randomUUID().toString()).addTo(entry);
        maps.bucket().expiry().addTo(entry);
        return append(
                new Item(maps.bucket(), key, false, false, null, (entry + "\n").getBytes(UTF_8)));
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
        boolean isRead = entry.path("op").asText().equals("get");
        return append(
                new Item(
                        bucket,
                        key,
                        isRead,
                        !entry.has("overwrite"),
                        value,
                        (entry + "\n").getBytes(UTF_8)));
    }

    private Batch append(Item item) {
        pending.put(nextPosition++, item);
        sent = null;
        return this;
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
     * that succeed.
     *
     * @return a result for each request of this call, in order; check each one, because the future
     *     does not fail
     */
    public CompletableFuture<List<Result>> send() {
        if (sent == null) {
            sent = List.copyOf(pending.values());
        } else if (pending.isEmpty()) {
            // At new positions, which a late success of an earlier call does not remove.
            sent.forEach(item -> pending.put(nextPosition++, item));
        }
        List<Long> positions = new ArrayList<>();
        List<Item> items = new ArrayList<>();
        // A later write of these keys is not resent, because the repeated read would see it.
        Set<List<String>> readKeys = new HashSet<>();
        pending.forEach((position, item) -> {
            List<String> key = List.of(item.bucket().name(), item.key());
            if (item.isRead()) {
                readKeys.add(key);
            }
            positions.add(position);
            items.add(!item.isRead() && readKeys.contains(key) ? item.asUnrepeatable() : item);
        });
        return Cancellation.write(
                new BatchSender(client, items, i -> pending.remove(positions.get(i))).send());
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

        Result(
                Item item,
                List<byte[]> values,
                @Nullable String context,
                @Nullable CoterieException failure) {
            this(item, values, context, failure, false, false);
        }

        private Result(
                Item item,
                List<byte[]> values,
                @Nullable String context,
                @Nullable CoterieException failure,
                boolean resent,
                boolean isPartial) {
            this.item = item;
            this.values = values;
            this.context = context;
            this.failure = failure;
            this.resent = resent;
            this.isPartial = isPartial;
        }

        boolean isUnknown() {
            return failure != null && failure.mayHaveApplied();
        }

        Result asPartial() {
            return new Result(item, values, context, failure, resent, true);
        }

        /** A failure does not undo the earlier attempt, whose outcome is unknown. */
        Result afterResend() {
            return failure == null
                    ? new Result(item, values, context, null, true, isPartial)
                    : new Result(item, values, context, failure.asUnknown());
        }

        /** Whether this write succeeded after it was {@linkplain Tracked#resent resent}. */
        public boolean resent() {
            return resent;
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
