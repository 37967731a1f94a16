package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.FeedOutcome;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.Command;
import coterie.cluster.register.Condition;
import coterie.node.Node;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.simulator.check.NamedValues;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Two feed consumers, and writers of non-expiring values, which run alongside an {@link
 * ExpiryWorkload}.
 */
final class FeedWorkload {
    private static final long SECOND_NANOS = 1_000 * Scenario.MILLIS;
    private static final long TIMEOUT_NANOS = 3 * SECOND_NANOS;
    private static final String TRANSACTION_PREFIX = "lasting-once"; // "lasting" keys have no TTL.

    private static final Command ENABLE_FEED =
            new Command.SetBucket(
                    ExpiryInterceptor.BUCKET_PREFIX, BucketProperties.DEFAULT.withFeed(40_000, 1));
    private static final List<Key> KEYS =
            IntStream.range(0, 8)
                    .mapToObj(i ->
                            Key.of(
                                    ExpiryInterceptor.BUCKET_PREFIX,
                                    ("lasting" + i).getBytes(UTF_8)))
                    .toList();

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final List<FeedConsumer> consumers;
    private final List<Key> keys = new ArrayList<>(KEYS);

    /** The keys of acknowledged transactions. Each is written only once. */
    private final List<Key> committed = new ArrayList<>();

    private final Set<Key> missedWhenCaughtUp = new TreeSet<>();
    private int valueCount;

    FeedWorkload(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.random = new SplittableRandom(~cluster.scenario().seed());
        this.consumers =
                Stream.of(false, true)
                        .map(isStrong ->
                                new FeedConsumer(
                                        FeedConsumer.wholeBucketFilter(cluster, isStrong),
                                        FeedFault.NONE))
                        .toList();
    }

    void start() {
        consumers.forEach(this::poll);
        write();
    }

    private void withAnyNode(Consumer<Node> action) {
        if (!cluster.servingProcesses().isEmpty()) {
            action.accept(
                    cluster.servingProcesses()
                            .get(random.nextInt(cluster.servingProcesses().size()))
                            .node());
        }
    }

    /** A response that comes after the consumer has given up on it is dropped. */
    private void poll(FeedConsumer consumer) {
        boolean isStrong = consumer.filter.forRegisters();
        if (isStrong && !cluster.isHealing() && random.nextInt(6) == 0) {
            withAnyNode(this::transact);
        }
        List<Key> expectedKeys = isStrong ? List.copyOf(committed) : List.of();
        boolean[] isFinished = {false};
        Runnable scheduleNextPoll =
                () -> {
                    if (!isFinished[0]) {
                        isFinished[0] = true;
                        cluster.scheduler()
                                .after(
                                        random.nextLong(SECOND_NANOS),
                                        "a consumer",
                                        () -> poll(consumer));
                    }
                };
        cluster.scheduler().after(8 * SECOND_NANOS, "a consumer's timeout", scheduleNextPoll);
        withAnyNode(node ->
                node.feeds()
                        .changes(
                                consumer.request(
                                        node, 1 + random.nextInt(20), random.nextInt(2_000)),
                                outcome -> {
                                    if (!isFinished[0]) {
                                        if (consumer.applyAndCheckCaughtUp(node, outcome)) {
                                            expectedKeys.stream()
                                                    .filter(key ->
                                                            !consumer.bucketCopy.containsKey(key))
                                                    .forEach(missedWhenCaughtUp::add);
                                        }
                                        scheduleNextPoll.run();
                                    }
                                }));
    }

    private void transact(Node node) {
        String id = TRANSACTION_PREFIX + valueCount++;
        List<TransactionRequest.Part> parts =
                Stream.of(id + "a", id + "b", id + "c")
                        .map(name ->
                                new TransactionRequest.Part(
                                        Key.of(
                                                ExpiryInterceptor.BUCKET_PREFIX,
                                                name.getBytes(UTF_8)),
                                        Condition.Always.ALWAYS,
                                        NamedValues.create(name, 0)))
                        .toList();
        parts.forEach(part -> keys.add(part.key()));
        node.strongKeys()
                .transact(
                        new TransactionRequest(id, parts, null, TIMEOUT_NANOS),
                        outcome -> {
                            if (outcome instanceof TransactionOutcome.Committed) {
                                parts.forEach(part -> committed.add(part.key()));
                            }
                        });
    }

    private void write() {
        withAnyNode(node -> {
            if (node.metadata().bucket(ExpiryInterceptor.BUCKET_PREFIX).feedId() == 0
                    && valueCount > 5) {
                node.propose(ENABLE_FEED, TIMEOUT_NANOS, _ -> {});
            }
            if (!cluster.isHealing()) {
                write(
                        node,
                        KEYS.get(random.nextInt(KEYS.size())),
                        random.nextInt(3) == 0 ? null : NamedValues.create("w" + valueCount++, 0));
            }
        });
        cluster.scheduler().after(random.nextLong(SECOND_NANOS), "a writer", this::write);
    }

    private void write(Node node, Key key, @Nullable Content content) {
        Value value = content == null ? Tombstone.TOMBSTONE : content;
        if (random.nextBoolean()) {
            node.strongKeys()
                    .execute(
                            new StrongRequest(
                                    key,
                                    new StrongRequest.Change(Condition.Always.ALWAYS, value),
                                    null,
                                    TIMEOUT_NANOS),
                            _ -> {});
            return;
        }
        ReplicaCount w =
                random.nextBoolean() ? ReplicaCount.Symbolic.ONE : ReplicaCount.Symbolic.QUORUM;
        node.ordinaryKeys()
                .get(
                        new GetRequest(key, null, null, null, null, TIMEOUT_NANOS),
                        outcome -> {
                            if (outcome instanceof ReadOutcome.Read read) {
                                node.ordinaryKeys()
                                        .put(
                                                new PutRequest(
                                                        key,
                                                        value,
                                                        read.siblings().context(),
                                                        null,
                                                        w,
                                                        null,
                                                        TIMEOUT_NANOS),
                                                _ -> {});
                            }
                        });
    }

    int eventCount() {
        return consumers.stream().mapToInt(consumer -> consumer.eventCount).sum();
    }

    /**
     * Compares the consumers' copies with the bucket, after the cluster has healed and all expiring
     * values have expired.
     */
    List<String> finish() {
        List<String> violations = new ArrayList<>();
        Node node = cluster.servingProcesses().getFirst().node();
        boolean hasLoss =
                cluster.servingProcesses().stream()
                        .anyMatch(server ->
                                server.node().strongKeys().strongStatus().lostPartitions() > 0);
        for (FeedConsumer consumer : hasLoss ? consumers.subList(0, 1) : consumers) {
            SortedMap<Key, List<String>> stored = new TreeMap<>();
            for (Key key : consumer.filter.forRegisters() ? keys : KEYS) {
                // One at a time, because a node admits only a few requests.
                cluster.scheduler().time().advanceNanos(SECOND_NANOS / 20);
                read(
                        node,
                        key,
                        consumer.filter.forRegisters(),
                        event ->
                                stored.put(
                                        key,
                                        FeedConsumer.values(event).stream()
                                                .map(NamedValues::nameOf)
                                                .toList()));
            }
            cluster.scheduler().time().advanceNanos(10 * SECOND_NANOS);
            stored.values().removeIf(List::isEmpty);
            if (!stored.equals(consumer.bucketCopy)) {
                violations.add(
                        "the bucket has "
                                + stored
                                + ", but the consumer's copy has "
                                + consumer.bucketCopy);
            }
            consumer.resurrected.forEach(
                    name -> violations.add(name + " reappeared after it was replaced"));
        }
        if (!hasLoss && !missedWhenCaughtUp.isEmpty()) {
            violations.add(
                    "the consumer caught up but missed the committed keys " + missedWhenCaughtUp);
        }
        return violations;
    }

    /** A dead member stays a primary while its removal waits for lost strong keys. */
    private ReplicaCount livingPrimariesOf(Key key) {
        Set<NodeId> living =
                new TreeSet<>(
                        cluster.ring()
                                .preferenceList(
                                        cluster.partitioner().of(key), BucketProperties.DEFAULT.n())
                                .primaries());
        living.retainAll(cluster.processes().stream().map(SimulatedProcess::self).toList());
        return new ReplicaCount.Exactly(living.size());
    }

    private void read(Node node, Key key, boolean isStrong, Consumer<FeedOutcome.Event> listener) {
        if (isStrong) {
            node.strongKeys()
                    .execute(
                            new StrongRequest(key, StrongRequest.Read.READ, null, TIMEOUT_NANOS),
                            outcome ->
                                    listener.accept(
                                            new FeedOutcome.Event(
                                                    key,
                                                    null,
                                                    outcome instanceof StrongOutcome.Found found
                                                            ? found
                                                            : null)));
        } else {
            node.ordinaryKeys()
                    .get(
                            new GetRequest(
                                    key,
                                    null,
                                    null,
                                    livingPrimariesOf(key),
                                    Quorum.Kind.STRICT,
                                    TIMEOUT_NANOS),
                            outcome ->
                                    listener.accept(
                                            new FeedOutcome.Event(
                                                    key,
                                                    outcome instanceof ReadOutcome.Read read
                                                            ? read
                                                            : null,
                                                    null)));
        }
    }
}
