package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.FeedCursor;
import coterie.cluster.api.FeedOutcome;
import coterie.cluster.api.FeedRequest;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.api.WriteOptions;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.register.Condition;
import coterie.features.strong.lock.LockName;
import coterie.features.strong.lock.LockOutcome;
import coterie.features.strong.lock.LockPort;
import coterie.features.strong.lock.LockRequest;
import coterie.features.strong.lock.Locks;
import coterie.node.Node;
import coterie.ring.Key;
import coterie.simulator.check.NamedValues;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.scan.ChangeFilter;
import coterie.storage.version.Attempt;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An application whose live data has a constant size. Each round creates one piece of every kind of
 * garbage: deleted and expired keys, request ids, cancelled attempts and finished transactions.
 */
final class ChurningLoad implements LockPort {

    static final String FEED_BUCKET = "followed";
    static final long TTL_MILLIS = 120_000;

    /** A round's tombstones in buckets without a feed: of a delete and of an expiry. */
    static final int PLAIN_TOMBSTONES_PER_ROUND = 2;

    /** The counters, resent keys and locks are used again and again. */
    private static final int LASTING_KEYS = 4;

    private static final long TIMEOUT_NANOS = SteadyLoad.TIMEOUT_NANOS;
    private static final Content VALUE = NamedValues.create("value", 0);

    private final SimulatedCluster cluster;
    private final SplittableRandom random = new SplittableRandom(1);
    private final Locks locks = new Locks(this);
    private final List<Object> failures = new ArrayList<>();
    private @Nullable FeedCursor cursor;
    private long feedEvents;
    private int round;

    ChurningLoad(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    List<Object> failures() {
        return failures;
    }

    long feedEvents() {
        return feedEvents;
    }

    void sendRound() {
        String id = "k" + round++;
        String lasting = "k" + round % LASTING_KEYS;
        Content expiring = VALUE.expiringAt(node().clusterMillis() + TTL_MILLIS);
        for (String bucket : List.of("deleted", FEED_BUCKET)) {
            put(key(bucket, id), VALUE, () -> put(key(bucket, id), Tombstone.TOMBSTONE, () -> {}));
        }
        put(key("expiring", id), expiring, () -> {});
        MapUpdate increment =
                new MapUpdate(List.of(MapEntry.counter("n", id, 1)), List.of(), List.of(), 1 << 20);
        write(
                key("counters", lasting),
                new KeyWrite.UpdateMap(increment),
                WriteOptions.DEFAULT,
                () -> {});
        resend(key("resent", lasting));
        change(
                key("deleted", id),
                VALUE,
                id,
                () -> change(key("deleted", id), Tombstone.TOMBSTONE, null, () -> {}));
        change(key("expiring", id), expiring, null, () -> {});
        change(key("overwritten", lasting), VALUE, id, () -> {});
        transact(id, VALUE, () -> transact(id, Tombstone.TOMBSTONE, () -> {}));
        lock(new LockName(lasting));
        followFeed();
    }

    private Node node() {
        List<SimulatedProcess> processes = cluster.servingProcesses();
        return processes.get(round % processes.size()).node();
    }

    private static Key key(String bucket, String name) {
        return Key.of(bucket, name.getBytes(UTF_8));
    }

    private <T> Consumer<T> expecting(Class<?> success, Runnable next) {
        return outcome -> {
            if (success.isInstance(outcome)) {
                next.run();
            } else {
                failures.add(outcome);
            }
        };
    }

    private void put(Key key, Value value, Runnable next) {
        write(key, new KeyWrite.Store(value), WriteOptions.DEFAULT.withOverwrite(true), next);
    }

    private void write(Key key, KeyWrite action, WriteOptions options, Runnable next) {
        node().ordinaryKeys()
                .put(
                        new PutRequest(key, action, null, null, options, TIMEOUT_NANOS, null),
                        expecting(WriteOutcome.Written.class, next));
    }

    /** A second attempt leaves an entry in the key's context, which outlives its value. */
    private void resend(Key key) {
        WriteOptions second = WriteOptions.DEFAULT.withAttempt(new Attempt(random.nextLong(), 2));
        write(key, new KeyWrite.Store(VALUE), second, () -> put(key, VALUE, () -> {}));
    }

    private void change(Key key, Value value, @Nullable String requestId, Runnable next) {
        StrongRequest.Change change =
                new StrongRequest.Change(Condition.Always.ALWAYS, value, requestId);
        execute(
                new StrongRequest(key, change, null, TIMEOUT_NANOS),
                expecting(StrongOutcome.Changed.class, next));
    }

    private void transact(String id, Value value, Runnable next) {
        List<TransactionRequest.Part> parts =
                Stream.of("left", "right")
                        .map(bucket ->
                                new TransactionRequest.Part(
                                        key(bucket, id), Condition.Always.ALWAYS, value))
                        .toList();
        node().strongKeys()
                .transact(
                        new TransactionRequest("t" + random.nextLong(), parts, null, TIMEOUT_NANOS),
                        expecting(TransactionOutcome.Committed.class, next));
    }

    private void lock(LockName name) {
        locks.request(
                new LockRequest.Acquire(name, "owner", Duration.ofSeconds(5), Duration.ZERO),
                TIMEOUT_NANOS,
                () -> true,
                outcome -> {
                    if (outcome instanceof LockOutcome.Held held) {
                        locks.request(
                                new LockRequest.Release(name, held.token()),
                                TIMEOUT_NANOS,
                                () -> true,
                                expecting(LockOutcome.Released.class, () -> {}));
                    } else {
                        failures.add(outcome);
                    }
                });
    }

    private void followFeed() {
        ChangeFilter filter =
                new ChangeFilter(
                        FEED_BUCKET, false, new byte[0], 0, cluster.partitioner().partitions());
        var _ =
                cluster.servingProcesses()
                        .getFirst()
                        .node()
                        .feeds()
                        .changes(
                                new FeedRequest(
                                        filter,
                                        cursor,
                                        cursor == null,
                                        100,
                                        1_000 * Scenario.MILLIS,
                                        TIMEOUT_NANOS),
                                outcome -> {
                                    if (outcome instanceof FeedOutcome.Events events) {
                                        cursor = events.cursor();
                                        feedEvents += events.events().size();
                                    } else {
                                        failures.add(outcome);
                                    }
                                });
    }

    @Override
    public long nanos() {
        return cluster.scheduler().now();
    }

    @Override
    public RandomGenerator random() {
        return random;
    }

    @Override
    public void schedule(long delayNanos, Runnable task) {
        cluster.scheduler().after(delayNanos, "a lock's timer", task);
    }

    @Override
    public void execute(StrongRequest request, Consumer<StrongOutcome> listener) {
        node().strongKeys().execute(request, listener);
    }
}
