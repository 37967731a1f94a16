package coterie.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Coverage;
import coterie.cluster.api.Failure;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.api.SnapshotOutcome;
import coterie.cluster.api.StrongKeys;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongOutcome.Found;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.api.TransactionRequest.Part;
import coterie.cluster.register.Condition;
import coterie.cluster.register.Version;
import coterie.cluster.status.StrongStatus;
import coterie.ring.Key;
import coterie.ring.Partitioner;
import coterie.storage.testkit.VirtualTime;
import coterie.storage.version.Content;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A fake store of strong keys, backed by one map and running in virtual time. A test can script the
 * delay or failure of individual requests.
 */
final class ScriptedStrongKeys {
    static final Partitioner PARTITIONER = new Partitioner(16);

    private static final Failure UNKNOWN_OUTCOME =
            new Failure.QuorumNotMet(2, 1, List.of(), Failure.Outcome.UNKNOWN);

    enum Access {
        READ_ITEM,
        WRITE_ITEM,
        WRITE_INDEX_ENTRY,
        DELETE,
        TRANSACT,
        RANGE,
        OTHER
    }

    enum Behavior {
        NORMAL,
        OVERLOADED,
        /** The request has no effect, and the caller gets an unknown outcome. */
        REQUEST_LOST,
        /** The request takes effect, but the caller gets an unknown outcome. */
        RESPONSE_LOST,
        /**
         * The outcome is unknown. The write can still take effect through {@link
         * #applyMinorityWrites}, until the key's next write.
         */
        STORED_ON_MINORITY,
        /** A write takes effect after the delay. */
        SLOW_REQUEST,
        /**
         * The request takes effect before the delay. A range read lists its keys before the delay,
         * and reads their values after it.
         */
        SLOW_RESPONSE
    }

    private record Script(Behavior behavior, long millis) {}

    private final VirtualTime time;
    private final NavigableMap<Key, Found> values = new TreeMap<>();
    private final Map<Key, Runnable> minorityWrites = new TreeMap<>();
    private final Map<String, TransactionOutcome> transactions = new HashMap<>();
    private final Map<Access, Script> scripts = new EnumMap<>(Access.class);
    private final Map<Access, Integer> counts = new EnumMap<>(Access.class);
    private long lastVersion;

    ScriptedStrongKeys(VirtualTime time) {
        this.time = time;
    }

    void scriptNext(Access access, Behavior behavior) {
        scriptNext(access, behavior, 0);
    }

    void scriptNext(Access access, Behavior behavior, long millis) {
        scripts.put(access, new Script(behavior, millis));
    }

    boolean areAllScriptsConsumed() {
        return scripts.isEmpty();
    }

    int accessCount(Access access) {
        return counts.getOrDefault(access, 0);
    }

    /** Returns an action that takes the chosen keys back to their present state. */
    Consumer<Predicate<Key>> checkpoint() {
        Map<Key, Found> saved = new TreeMap<>(values);
        return isLost ->
                Stream.concat(saved.keySet().stream(), values.keySet().stream())
                        .distinct()
                        .filter(isLost)
                        .toList()
                        .forEach(key -> values.compute(key, (_, _) -> saved.get(key)));
    }

    void applyMinorityWrites() {
        minorityWrites.values().forEach(Runnable::run);
        minorityWrites.clear();
    }

    /** The number of keys that have a value, including table descriptions and jobs. */
    long liveKeyCount() {
        return values.keySet().stream().filter(key -> findUnexpired(key) != null).count();
    }

    private Found findUnexpired(Key key) {
        Found found = values.get(key);
        return found == null || found.content().isExpiredAt(time.wallMillis()) ? null : found;
    }

    private boolean checkCondition(Key key, Condition condition) {
        minorityWrites.remove(key);
        return switch (condition) {
            case Condition.Always _ -> true;
            case Condition.Absent _ -> findUnexpired(key) == null;
            case Condition.Unchanged(Version since) ->
                    findUnexpired(key) != null && findUnexpired(key).version().equals(since);
        };
    }

    private void store(Key key, Value value) {
        values.compute(
                key,
                (_, _) ->
                        value instanceof Content content
                                ? new Found(new Version(1, ++lastVersion), content)
                                : null);
    }

    private StrongOutcome write(Key key, StrongRequest.Change change, Behavior behavior) {
        if (!checkCondition(key, change.condition())) {
            return new StrongOutcome.ConditionFailed(null);
        }
        if (behavior == Behavior.STORED_ON_MINORITY) {
            minorityWrites.put(key, () -> store(key, change.value()));
        } else {
            store(key, change.value());
        }
        return new StrongOutcome.Changed(null);
    }

    private TransactionOutcome applyTransaction(List<Part> parts) {
        assertThat(parts).hasSizeLessThanOrEqualTo(TransactionRequest.MAX_KEYS);
        for (Part part : parts) {
            if (!checkCondition(part.key(), part.condition())) {
                return new TransactionOutcome.Rejected(
                        part.key(), new StrongOutcome.ConditionFailed(null));
            }
        }
        parts.stream()
                .filter(part -> part.newValue() != null)
                .forEach(part -> store(part.key(), part.newValue()));
        return new TransactionOutcome.Committed(new Version(1, lastVersion));
    }

    private Stream<Key> keysOf(String bucket) {
        return values.tailMap(Key.of(bucket, new byte[1])).keySet().stream()
                .takeWhile(key -> key.bucket().equals(bucket));
    }

    private RangeOutcome page(RangeRequest request, List<Key> keys) {
        List<RangeOutcome.Entry> entries = new ArrayList<>();
        long bytes = 0;
        int examined = 0;
        for (Key key : request.reverse() ? keys.reversed() : keys) {
            if (findUnexpired(key) != null) {
                entries.add(new RangeOutcome.Entry(key, null, findUnexpired(key)));
                bytes += findUnexpired(key).content().sizeBytes();
            }
            // Expired keys count, so that pages can be short or empty, as with tombstones.
            if (++examined == request.limit() || bytes >= request.maxBytes()) {
                return new RangeOutcome.Page(entries, key.bytes(), Coverage.COMPLETE);
            }
        }
        return new RangeOutcome.Page(entries, null, Coverage.COMPLETE);
    }

    /** One node's access to the keys, with a fixed latency in each direction. */
    final class NodeView implements StrongKeys {
        private final long latencyMillis;

        NodeView(long latencyMillis) {
            this.latencyMillis = latencyMillis;
        }

        private <T> void send(
                Access access,
                Function<Behavior, T> effect,
                Consumer<T> onResult,
                Consumer<? super Failure> onFailure) {
            counts.merge(access, 1, Integer::sum);
            Script script =
                    Objects.requireNonNullElse(
                            scripts.remove(access), new Script(Behavior.NORMAL, 0));
            Behavior behavior = script.behavior();
            time.schedule(
                    (latencyMillis + (behavior == Behavior.SLOW_REQUEST ? script.millis() : 0))
                            * VirtualTime.MILLI,
                    () -> {
                        T result =
                                behavior == Behavior.REQUEST_LOST || behavior == Behavior.OVERLOADED
                                        ? null
                                        : effect.apply(behavior);
                        time.schedule(
                                (latencyMillis
                                                + (behavior == Behavior.SLOW_RESPONSE
                                                        ? script.millis()
                                                        : 0))
                                        * VirtualTime.MILLI,
                                () -> {
                                    switch (behavior) {
                                        case NORMAL, SLOW_REQUEST, SLOW_RESPONSE ->
                                                onResult.accept(result);
                                        case OVERLOADED ->
                                                onFailure.accept(Failure.Overloaded.OVERLOADED);
                                        case REQUEST_LOST, RESPONSE_LOST, STORED_ON_MINORITY ->
                                                onFailure.accept(UNKNOWN_OUTCOME);
                                    }
                                });
                    });
        }

        private static Access classifyAccess(String bucket, Access access) {
            // The names of the metadata buckets end with "s@".
            return bucket.endsWith("s@") ? Access.OTHER : access;
        }

        @Override
        public void execute(StrongRequest request, Consumer<StrongOutcome> listener) {
            Key key = request.key();
            if (request.action() instanceof StrongRequest.Change change) {
                // An item starts with its format byte, and an index entry with base64 text.
                Access access =
                        !(change.value() instanceof Content content)
                                ? Access.DELETE
                                : content.bytes()[0] == 1
                                        ? Access.WRITE_ITEM
                                        : Access.WRITE_INDEX_ENTRY;
                send(
                        classifyAccess(key.bucket(), access),
                        behavior -> write(key, change, behavior),
                        listener,
                        listener);
            } else {
                send(
                        classifyAccess(key.bucket(), Access.READ_ITEM),
                        _ ->
                                findUnexpired(key) == null
                                        ? StrongOutcome.Absent.ABSENT
                                        : findUnexpired(key),
                        listener,
                        listener);
            }
        }

        @Override
        public void transact(TransactionRequest request, Consumer<TransactionOutcome> listener) {
            send(
                    Access.TRANSACT,
                    _ ->
                            transactions.computeIfAbsent(
                                    request.id(), _ -> applyTransaction(request.parts())),
                    listener,
                    listener);
        }

        @Override
        public void snapshot(
                List<Key> keys, long timeoutNanos, Consumer<SnapshotOutcome> listener) {
            send(
                    Access.OTHER,
                    _ -> {
                        SortedMap<Key, Found> found = new TreeMap<>();
                        keys.forEach(key ->
                                found.computeIfAbsent(key, ScriptedStrongKeys.this::findUnexpired));
                        return new SnapshotOutcome.Taken(found);
                    },
                    listener,
                    listener);
        }

        @Override
        public void rangeStrong(RangeRequest request, Consumer<RangeOutcome> listener) {
            byte[] from = request.keyRange().lowerBound();
            byte[] before = request.keyRange().upperBound();
            Predicate<Key> isInRange =
                    key ->
                            PARTITIONER.of(key).equals(request.partition())
                                    && Arrays.compareUnsigned(from, key.bytes()) <= 0
                                    && Arrays.compareUnsigned(key.bytes(), before) < 0;
            send(
                    classifyAccess(request.bucket(), Access.RANGE),
                    _ -> keysOf(request.bucket()).filter(isInRange).toList(),
                    (List<Key> keys) -> listener.accept(page(request, keys)),
                    listener);
        }

        @Override
        public void listStrong(ListRequest request, Consumer<ListOutcome> listener) {
            List<byte[]> keys =
                    keysOf(request.bucket())
                            .map(Key::bytes)
                            .filter(key -> Arrays.compareUnsigned(key, request.after()) > 0)
                            .limit(request.limit())
                            .toList();
            listener.accept(
                    new ListOutcome.Listed(
                            keys, keys.size() == request.limit() ? keys.getLast() : null));
        }

        @Override
        public StrongStatus strongStatus() {
            return StrongStatus.NONE;
        }
    }
}
