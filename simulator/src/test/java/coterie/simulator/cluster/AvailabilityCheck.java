package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.replication.Node;
import coterie.replication.api.BucketProperties;
import coterie.replication.api.FeedOutcome;
import coterie.replication.api.FeedRequest;
import coterie.replication.api.GetRequest;
import coterie.replication.api.KeyWrite;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.api.PutRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.RangeOutcome;
import coterie.replication.api.RangeRequest;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.SnapshotOutcome;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.TransactionOutcome;
import coterie.replication.api.TransactionRequest;
import coterie.replication.api.WriteOutcome;
import coterie.replication.membership.ProposalResult;
import coterie.replication.membership.metadata.Command;
import coterie.replication.shard.Event;
import coterie.replication.strong.register.Condition;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.ChangeFilter;
import coterie.storage.KeyRange;
import coterie.storage.map.Folding;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a settled cluster serves every kind of request at the first attempt. The other
 * checkers accept a failed request, because a fault may explain it. Here there is no fault and one
 * request at a time, so nothing does.
 */
final class AvailabilityCheck {

    private static final long TIMEOUT_NANOS = 5_000 * Scenario.MILLIS;
    private static final long TTL_MILLIS = 2_000;

    /** Long enough to elect a leader, renew leases and compare the clocks. */
    private static final long SETTLE_MILLIS = 20_000;

    private static final int MAX_REPAIR_ROUNDS = 40;

    private static final String BUCKET = ExpiryInterceptor.PREFIX;

    /** A feed retains tombstones, so it has a bucket of its own. */
    private static final String FEED_BUCKET = BUCKET + "-feed";

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final List<Key> usedStrongKeys;
    private final List<String> failures = new ArrayList<>();
    private String phase = "after the faults";
    private @Nullable CausalContext deletedContext;
    private int ids;

    /**
     * @param usedStrongKeys keys that were written during the faults, for which proposers may have
     *     stale state
     */
    AvailabilityCheck(SimulatedCluster cluster, List<Key> usedStrongKeys) {
        this.cluster = cluster;
        this.usedStrongKeys = usedStrongKeys;
        this.random = new SplittableRandom(cluster.scenario().seed());
        var _ = new ExpiryInterceptor(cluster, ExpiryFault.NONE);
    }

    /**
     * Returns the requests that failed. The network and the disks must have healed.
     *
     * @param awaitsFolds whether to spend the ten minutes after which request ids are folded and
     *     purged
     */
    List<String> run(long clockStepMillis, boolean awaitsFolds) {
        setClocks(0);
        Command feed =
                new Command.SetBucket(
                        FEED_BUCKET, BucketProperties.DEFAULT.withFeed(86_400_000, 1));
        expect(
                ProposalResult.Agreed.class,
                "bucket change",
                (node, done) -> node.propose(feed, TIMEOUT_NANOS, done::accept));
        repair();
        sendEveryKind();

        phase = "after purges, folds and expiry";
        cluster.schedule().time().pass(awaitsFolds ? Folding.RETRY_MILLIS : SETTLE_MILLIS);
        int folds = folds();
        repair();
        for (int round = 0; awaitsFolds && folds() == folds && round < MAX_REPAIR_ROUNDS; round++) {
            repair();
        }
        sendEveryKind();

        phase = "after a step of all clocks and a restart";
        setClocks(clockStepMillis);
        Machine restarted = anyServer().machine();
        restarted.crash();
        restarted.start();
        cluster.schedule().time().pass(SETTLE_MILLIS);
        sendEveryKind();
        return failures;
    }

    private void setClocks(long skewMillis) {
        cluster.machines().forEach(machine -> machine.setClockSkewMillis(skewMillis));
        cluster.schedule().time().pass(SETTLE_MILLIS);
    }

    private void repair() {
        cluster.servers().forEach(server -> server.node().repair().startRound(_ -> {}));
        cluster.schedule().time().pass(5_000);
    }

    private int folds() {
        return cluster.marks().getOrDefault(Event.TOTALS_FOLDED, 0);
    }

    private void sendEveryKind() {
        long nowMillis = Value.NO_TIME;
        for (SimulatedProcess server : cluster.servers()) {
            long millis = server.node().clusterMillis();
            if (millis == Value.NO_TIME) {
                failures.add(phase + ": " + server.machine().id() + " rejects a time to live");
            }
            nowMillis = Math.max(nowMillis, millis);
        }
        Content lasting = NamedValues.named("lasting", 0);
        Content expiring = lasting.expiringAt(Math.max(0, nowMillis) + TTL_MILLIS);
        useOrdinaryKeys(lasting, expiring);
        useMap();
        useStrongKeys(lasting, expiring);
        useTransactions(lasting);
        scan();
    }

    private void useOrdinaryKeys(Content lasting, Content expiring) {
        get(key("deleted"), deletedContext);
        CausalContext written = put(key("deleted"), lasting, deletedContext);
        deletedContext = put(key("deleted"), Tombstone.TOMBSTONE, written);
        get(key("expiring"), put(key("expiring"), expiring, null));
        put(key(FEED_BUCKET, "followed"), lasting, null);
    }

    private void useMap() {
        List<MapEntry> element = List.of(MapEntry.element("s", "e"));
        update(List.of(MapEntry.counter("n", "", 1)), List.of());
        for (int i = 0; i <= Folding.KEPT_TOTALS; i++) {
            update(List.of(MapEntry.counter("n", "id" + ids++, 1)), List.of());
        }
        update(element, List.of());
        update(List.of(), element);
        get(key("map"), null);
    }

    private void useStrongKeys(Content lasting, Content expiring) {
        for (Key key : usedStrongKeys) {
            change(key, lasting, null);
        }
        for (int i = 0; i < 8; i++) {
            Key key = key("deleted" + i);
            change(key, lasting, i == 0 ? "id" + ids++ : null);
            change(key, Tombstone.TOMBSTONE, null);
            expect(
                    StrongOutcome.Absent.class,
                    "strong read",
                    (node, done) ->
                            node.strongKeys()
                                    .strong(
                                            new StrongRequest(
                                                    key,
                                                    StrongRequest.Read.READ,
                                                    null,
                                                    TIMEOUT_NANOS),
                                            done::accept));
            change(key("expiring" + i), expiring, null);
        }
        change(key(FEED_BUCKET, "followed"), lasting, null);
    }

    private void useTransactions(Content lasting) {
        List<Key> keys = List.of(key("left"), key("right"));
        for (Value value : List.of(lasting, Tombstone.TOMBSTONE)) {
            TransactionRequest request =
                    new TransactionRequest(
                            "available" + ids++,
                            keys.stream()
                                    .map(key ->
                                            new TransactionRequest.Part(
                                                    key, Condition.Always.ALWAYS, value))
                                    .toList(),
                            null,
                            TIMEOUT_NANOS);
            expect(
                    TransactionOutcome.Committed.class,
                    "transaction",
                    (node, done) -> node.strongKeys().transact(request, done::accept));
            expect(
                    SnapshotOutcome.Taken.class,
                    "snapshot",
                    (node, done) -> node.strongKeys().snapshot(keys, TIMEOUT_NANOS, done::accept));
        }
    }

    private void scan() {
        ListRequest list = new ListRequest(BUCKET, new byte[0], null, 100, TIMEOUT_NANOS);
        expect(
                ListOutcome.Listed.class,
                "listing",
                (node, done) -> node.ordinaryKeys().list(list, done::accept));
        expect(
                ListOutcome.Listed.class,
                "strong listing",
                (node, done) -> node.strongKeys().listStrong(list, done::accept));
        for (PartitionId partition : cluster.partitioner().all()) {
            RangeRequest range =
                    new RangeRequest(
                            new KeyRange(BUCKET, partition, new byte[0], null, null, false),
                            100,
                            1 << 20,
                            null,
                            TIMEOUT_NANOS);
            expect(
                    RangeOutcome.Page.class,
                    "range read",
                    (node, done) -> node.ordinaryKeys().range(range, done::accept));
            expect(
                    RangeOutcome.Page.class,
                    "strong range read",
                    (node, done) -> node.strongKeys().rangeStrong(range, done::accept));
        }
        for (boolean isStrong : List.of(false, true)) {
            ChangeFilter all =
                    new ChangeFilter(
                            FEED_BUCKET,
                            isStrong,
                            new byte[0],
                            0,
                            cluster.partitioner().partitions());
            FeedRequest feed = new FeedRequest(all, null, false, 100, 0, TIMEOUT_NANOS);
            expect(
                    FeedOutcome.Events.class,
                    "feed",
                    (node, done) -> node.feeds().changes(feed, done::accept));
        }
    }

    private void get(Key key, @Nullable CausalContext seen) {
        GetRequest request = new GetRequest(key, seen, null, null, anyKind(), TIMEOUT_NANOS);
        expect(
                ReadOutcome.Read.class,
                "read of " + key,
                (node, done) -> node.ordinaryKeys().get(request, done::accept));
    }

    private @Nullable CausalContext put(Key key, Value value, @Nullable CausalContext seen) {
        return put(key, new KeyWrite.Store(value), seen);
    }

    private @Nullable CausalContext put(Key key, KeyWrite action, @Nullable CausalContext seen) {
        PutRequest request =
                new PutRequest(key, action, seen, null, null, null, anyKind(), TIMEOUT_NANOS, null);
        WriteOutcome.Written written =
                expect(
                        WriteOutcome.Written.class,
                        "write of " + key,
                        (node, done) -> node.ordinaryKeys().put(request, done::accept));
        return written == null ? null : written.context();
    }

    private void update(List<MapEntry> added, List<MapEntry> removed) {
        put(
                key("map"),
                new KeyWrite.UpdateMap(new MapUpdate(added, removed, List.of(), 1 << 20)),
                null);
    }

    private void change(Key key, Value value, @Nullable String requestId) {
        StrongRequest request =
                new StrongRequest(
                        key,
                        new StrongRequest.Change(Condition.Always.ALWAYS, value, requestId),
                        null,
                        TIMEOUT_NANOS);
        expect(
                StrongOutcome.Changed.class,
                "strong write of " + key,
                (node, done) -> node.strongKeys().strong(request, done::accept));
    }

    /** Sends one request through any node, and returns its outcome if that is the expected one. */
    private <T> @Nullable T expect(
            Class<T> success, String name, BiConsumer<Node, Consumer<Object>> request) {
        List<Object> outcomes = new ArrayList<>();
        Node node = anyServer().node();
        request.accept(node, outcomes::add);
        long deadline = cluster.schedule().now() + 2 * TIMEOUT_NANOS;
        while (outcomes.isEmpty() && cluster.schedule().now() < deadline) {
            cluster.schedule().time().pass(5);
        }
        if (outcomes.size() == 1 && success.isInstance(outcomes.getFirst())) {
            return success.cast(outcomes.getFirst());
        }
        failures.add(phase + ": " + name + " through " + node.self() + " ended with " + outcomes);
        return null;
    }

    private SimulatedProcess anyServer() {
        return cluster.servers().get(random.nextInt(cluster.servers().size()));
    }

    private Quorum.Kind anyKind() {
        List<Quorum.Kind> kinds = List.of(Quorum.Kind.values());
        return kinds.get(random.nextInt(kinds.size()));
    }

    private static Key key(String name) {
        return key(BUCKET, name);
    }

    private static Key key(String bucket, String name) {
        return Key.of(bucket, name.getBytes(UTF_8));
    }
}
