package coterie.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.Failure;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.api.RangeOutcome;
import coterie.replication.api.RangeRequest;
import coterie.replication.api.SnapshotOutcome;
import coterie.replication.api.StrongKeys;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongOutcome.Found;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.StrongStatus;
import coterie.replication.api.TransactionOutcome;
import coterie.replication.api.TransactionRequest;
import coterie.replication.api.TransactionRequest.Part;
import coterie.replication.strong.register.Condition;
import coterie.replication.strong.register.Version;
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
 * Strong keys in one map and in virtual time. A test scripts the delays and failures of single
 * requests.
 */
final class IdealKeys {
    static final Partitioner PARTITIONER = new Partitioner(16);

    private static final Failure UNKNOWN =
            new Failure.QuorumNotMet(2, 1, List.of(), Failure.Outcome.UNKNOWN);

    enum Access {
        READ_ITEM,
        WRITE_ITEM,
        WRITE_ENTRY,
        DELETE,
        TRANSACT,
        RANGE,
        OTHER
    }

    enum Fate {
        NORMAL,
        OVERLOADED,
        /** The outcome is unknown, and nothing happened. */
        LOST,
        /** The outcome is unknown, but it took effect. */
        UNCONFIRMED,
        /**
         * The outcome is unknown, and the write can {@link #surface} until the key's next round.
         */
        ON_MINORITY,
        /** A write takes effect after the delay. */
        SLOW_REQUEST,
        /**
         * It takes effect before the delay. A range read lists its keys before, and reads them
         * after.
         */
        SLOW_RESPONSE
    }

    private record Script(Fate fate, long millis) {}

    private final VirtualTime time;
    private final NavigableMap<Key, Found> values = new TreeMap<>();
    private final Map<Key, Runnable> onMinority = new TreeMap<>();
    private final Map<String, TransactionOutcome> transactions = new HashMap<>();
    private final Map<Access, Script> scripts = new EnumMap<>(Access.class);
    private final Map<Access, Integer> counts = new EnumMap<>(Access.class);
    private long versions;

    IdealKeys(VirtualTime time) {
        this.time = time;
    }

    void next(Access access, Fate fate) {
        next(access, fate, 0);
    }

    void next(Access access, Fate fate, long millis) {
        scripts.put(access, new Script(fate, millis));
    }

    boolean hasRunScripts() {
        return scripts.isEmpty();
    }

    int count(Access access) {
        return counts.getOrDefault(access, 0);
    }

    void surface() {
        onMinority.values().forEach(Runnable::run);
        onMinority.clear();
    }

    /** The number of keys that have a value, including descriptions and jobs. */
    long size() {
        return values.keySet().stream().filter(key -> live(key) != null).count();
    }

    private Found live(Key key) {
        Found found = values.get(key);
        return found == null || found.content().isExpiredAt(time.wallMillis()) ? null : found;
    }

    private boolean holds(Key key, Condition condition) {
        onMinority.remove(key);
        return switch (condition) {
            case Condition.Always _ -> true;
            case Condition.Absent _ -> live(key) == null;
            case Condition.Unchanged(Version since) ->
                    live(key) != null && live(key).version().equals(since);
        };
    }

    private void store(Key key, Value value) {
        values.compute(
                key,
                (_, _) ->
                        value instanceof Content content
                                ? new Found(new Version(1, ++versions), content)
                                : null);
    }

    private StrongOutcome write(Key key, StrongRequest.Change change, Fate fate) {
        if (!holds(key, change.condition())) {
            return new StrongOutcome.ConditionFailed(null);
        }
        if (fate == Fate.ON_MINORITY) {
            onMinority.put(key, () -> store(key, change.value()));
        } else {
            store(key, change.value());
        }
        return new StrongOutcome.Changed(null);
    }

    private TransactionOutcome decide(List<Part> parts) {
        assertThat(parts).hasSizeLessThanOrEqualTo(TransactionRequest.MAX_KEYS);
        for (Part part : parts) {
            if (!holds(part.key(), part.condition())) {
                return new TransactionOutcome.Refused(
                        part.key(), new StrongOutcome.ConditionFailed(null));
            }
        }
        parts.stream()
                .filter(part -> part.next() != null)
                .forEach(part -> store(part.key(), part.next()));
        return new TransactionOutcome.Committed(new Version(1, versions));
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
            if (live(key) != null) {
                entries.add(new RangeOutcome.Entry(key, null, live(key)));
                bytes += live(key).content().sizeBytes();
            }
            // Expired keys count, so that pages can be short or empty, as with tombstones.
            if (++examined == request.limit() || bytes >= request.maxBytes()) {
                return new RangeOutcome.Page(entries, key.bytes());
            }
        }
        return new RangeOutcome.Page(entries, null);
    }

    /** The keys as a node sees them whose messages take this long in each direction. */
    final class View implements StrongKeys {
        private final long latencyMillis;

        View(long latencyMillis) {
            this.latencyMillis = latencyMillis;
        }

        private <T> void send(
                Access access,
                Function<Fate, T> effect,
                Consumer<T> onResult,
                Consumer<? super Failure> onFailure) {
            counts.merge(access, 1, Integer::sum);
            Script script =
                    Objects.requireNonNullElse(scripts.remove(access), new Script(Fate.NORMAL, 0));
            Fate fate = script.fate();
            time.later(
                    (latencyMillis + (fate == Fate.SLOW_REQUEST ? script.millis() : 0))
                            * VirtualTime.MILLI,
                    () -> {
                        T result =
                                fate == Fate.LOST || fate == Fate.OVERLOADED
                                        ? null
                                        : effect.apply(fate);
                        time.later(
                                (latencyMillis + (fate == Fate.SLOW_RESPONSE ? script.millis() : 0))
                                        * VirtualTime.MILLI,
                                () -> {
                                    switch (fate) {
                                        case NORMAL, SLOW_REQUEST, SLOW_RESPONSE ->
                                                onResult.accept(result);
                                        case OVERLOADED ->
                                                onFailure.accept(Failure.Overloaded.OVERLOADED);
                                        case LOST, UNCONFIRMED, ON_MINORITY ->
                                                onFailure.accept(UNKNOWN);
                                    }
                                });
                    });
        }

        private static Access unlessMetadata(String bucket, Access access) {
            return bucket.endsWith("s@") ? Access.OTHER : access;
        }

        @Override
        public void strong(StrongRequest request, Consumer<StrongOutcome> listener) {
            Key key = request.key();
            if (request.action() instanceof StrongRequest.Change change) {
                // An item starts with its format, and an entry with base64.
                Access access =
                        !(change.value() instanceof Content content)
                                ? Access.DELETE
                                : content.bytes()[0] == 1 ? Access.WRITE_ITEM : Access.WRITE_ENTRY;
                send(
                        unlessMetadata(key.bucket(), access),
                        fate -> write(key, change, fate),
                        listener,
                        listener);
            } else {
                send(
                        unlessMetadata(key.bucket(), Access.READ_ITEM),
                        _ -> live(key) == null ? StrongOutcome.Absent.ABSENT : live(key),
                        listener,
                        listener);
            }
        }

        @Override
        public void transact(TransactionRequest request, Consumer<TransactionOutcome> listener) {
            send(
                    Access.TRANSACT,
                    _ -> transactions.computeIfAbsent(request.id(), _ -> decide(request.parts())),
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
                        keys.forEach(key -> found.computeIfAbsent(key, IdealKeys.this::live));
                        return new SnapshotOutcome.Taken(found);
                    },
                    listener,
                    listener);
        }

        @Override
        public void rangeStrong(RangeRequest request, Consumer<RangeOutcome> listener) {
            byte[] from = request.keys().lowerBound();
            byte[] before = request.keys().upperBound();
            Predicate<Key> isInRange =
                    key ->
                            PARTITIONER.of(key).equals(request.partition())
                                    && Arrays.compareUnsigned(from, key.bytes()) <= 0
                                    && Arrays.compareUnsigned(key.bytes(), before) < 0;
            send(
                    unlessMetadata(request.bucket(), Access.RANGE),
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
