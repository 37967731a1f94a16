package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.FeedOutcome;
import coterie.cluster.api.FeedRequest;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.SnapshotOutcome;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.environment.Event;
import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.metadata.Command;
import coterie.cluster.register.Condition;
import coterie.node.Node;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.simulator.check.NamedValues;
import coterie.storage.map.CounterFolding;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.scan.ChangeFilter;
import coterie.storage.scan.KeyRange;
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
 * Checks that a healed cluster serves every kind of request at the first attempt. The other
 * checkers accept a failed request, because a fault may explain it. Here there are no faults and no
 * concurrent requests, so every failure is a bug.
 */
final class AvailabilityCheck {

    private static final long TIMEOUT_NANOS = 5_000 * Scenario.MILLIS;
    private static final long TTL_MILLIS = 2_000;

    /** Long enough to elect a leader, renew leases and compare the clocks. */
    private static final long SETTLE_MILLIS = 20_000;

    private static final int MAX_REPAIR_ROUNDS = 40;

    private static final String BUCKET = ExpiryInterceptor.BUCKET_PREFIX;

    /** A feed retains tombstones, so it has a bucket of its own. */
    private static final String FEED_BUCKET = BUCKET + "-feed";

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final List<Key> usedStrongKeys;
    private final List<String> failures = new ArrayList<>();
    private String phase = "after the faults";
    private @Nullable CausalContext deletedContext;
    private int nextId;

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
        sendAndExpect(
                ProposalResult.Committed.class,
                "bucket change",
                (node, listener) -> node.propose(feed, TIMEOUT_NANOS, listener::accept));
        repair();
        sendEveryRequestType();

        phase = "after purges, folds and expiry";
        cluster.scheduler()
                .time()
                .advanceMillis(awaitsFolds ? CounterFolding.RETRY_WINDOW_MILLIS : SETTLE_MILLIS);
        int foldsBefore = foldCount();
        repair();
        for (int round = 0;
                awaitsFolds && foldCount() == foldsBefore && round < MAX_REPAIR_ROUNDS;
                round++) {
            repair();
        }
        sendEveryRequestType();

        phase = "after a jump of all clocks and a restart";
        setClocks(clockStepMillis);
        Machine restarted = anyServer().machine();
        restarted.crash();
        restarted.start();
        cluster.scheduler().time().advanceMillis(SETTLE_MILLIS);
        sendEveryRequestType();
        return failures;
    }

    private void setClocks(long skewMillis) {
        cluster.machines().forEach(machine -> machine.setClockSkewMillis(skewMillis));
        cluster.scheduler().time().advanceMillis(SETTLE_MILLIS);
    }

    private void repair() {
        cluster.servingProcesses().forEach(server -> server.node().repair().startRound(_ -> {}));
        cluster.scheduler().time().advanceMillis(5_000);
    }

    private int foldCount() {
        return cluster.eventCounts().getOrDefault(Event.COUNTER_TOTALS_FOLDED, 0);
    }

    private void sendEveryRequestType() {
        long nowMillis = Value.NO_TIME;
        for (SimulatedProcess server : cluster.servingProcesses()) {
            long millis = server.node().clusterMillis();
            if (millis == Value.NO_TIME) {
                failures.add(phase + ": " + server.machine().id() + " rejects a time to live");
            }
            nowMillis = Math.max(nowMillis, millis);
        }
        Content permanent = NamedValues.create("permanent", 0);
        Content expiring = permanent.expiringAt(Math.max(0, nowMillis) + TTL_MILLIS);
        useOrdinaryKeys(permanent, expiring);
        useMap();
        useStrongKeys(permanent, expiring);
        useTransactions(permanent);
        useListingsRangesAndFeeds();
    }

    private void useOrdinaryKeys(Content permanent, Content expiring) {
        get(key("deleted"), deletedContext);
        CausalContext written = put(key("deleted"), permanent, deletedContext);
        deletedContext = put(key("deleted"), Tombstone.TOMBSTONE, written);
        get(key("expiring"), put(key("expiring"), expiring, null));
        put(key(FEED_BUCKET, "followed"), permanent, null);
    }

    private void useMap() {
        List<MapEntry> element = List.of(MapEntry.element("s", "e"));
        updateMap(List.of(MapEntry.counter("n", "", 1)), List.of());
        for (int i = 0; i <= CounterFolding.MAX_UNFOLDED_TOTALS; i++) {
            updateMap(List.of(MapEntry.counter("n", "id" + nextId++, 1)), List.of());
        }
        updateMap(element, List.of());
        updateMap(List.of(), element);
        get(key("map"), null);
    }

    private void useStrongKeys(Content permanent, Content expiring) {
        for (Key key : usedStrongKeys) {
            writeStrong(key, permanent, null);
        }
        for (int i = 0; i < 8; i++) {
            Key key = key("deleted" + i);
            writeStrong(key, permanent, i == 0 ? "id" + nextId++ : null);
            writeStrong(key, Tombstone.TOMBSTONE, null);
            sendAndExpect(
                    StrongOutcome.Absent.class,
                    "strong read",
                    (node, listener) ->
                            node.strongKeys()
                                    .execute(
                                            new StrongRequest(
                                                    key,
                                                    StrongRequest.Read.READ,
                                                    null,
                                                    TIMEOUT_NANOS),
                                            listener::accept));
            writeStrong(key("expiring" + i), expiring, null);
        }
        writeStrong(key(FEED_BUCKET, "followed"), permanent, null);
    }

    private void useTransactions(Content permanent) {
        List<Key> keys = List.of(key("left"), key("right"));
        for (Value value : List.of(permanent, Tombstone.TOMBSTONE)) {
            TransactionRequest request =
                    new TransactionRequest(
                            "available" + nextId++,
                            keys.stream()
                                    .map(key ->
                                            new TransactionRequest.Part(
                                                    key, Condition.Always.ALWAYS, value))
                                    .toList(),
                            null,
                            TIMEOUT_NANOS);
            sendAndExpect(
                    TransactionOutcome.Committed.class,
                    "transaction",
                    (node, listener) -> node.strongKeys().transact(request, listener::accept));
            sendAndExpect(
                    SnapshotOutcome.Taken.class,
                    "snapshot",
                    (node, listener) ->
                            node.strongKeys().snapshot(keys, TIMEOUT_NANOS, listener::accept));
        }
    }

    private void useListingsRangesAndFeeds() {
        ListRequest list = new ListRequest(BUCKET, new byte[0], null, 100, TIMEOUT_NANOS);
        sendAndExpect(
                ListOutcome.Listed.class,
                "listing",
                (node, listener) -> node.ordinaryKeys().list(list, listener::accept));
        sendAndExpect(
                ListOutcome.Listed.class,
                "strong listing",
                (node, listener) -> node.strongKeys().listStrong(list, listener::accept));
        for (PartitionId partition : cluster.partitioner().all()) {
            RangeRequest range =
                    new RangeRequest(
                            new KeyRange(BUCKET, partition, new byte[0], null, null, false),
                            100,
                            1 << 20,
                            null,
                            TIMEOUT_NANOS);
            sendAndExpect(
                    RangeOutcome.Page.class,
                    "range read",
                    (node, listener) -> node.ordinaryKeys().range(range, listener::accept));
            sendAndExpect(
                    RangeOutcome.Page.class,
                    "strong range read",
                    (node, listener) -> node.strongKeys().rangeStrong(range, listener::accept));
        }
        for (boolean isStrong : List.of(false, true)) {
            ChangeFilter filter =
                    new ChangeFilter(
                            FEED_BUCKET,
                            isStrong,
                            new byte[0],
                            0,
                            cluster.partitioner().partitions());
            FeedRequest feed = new FeedRequest(filter, null, false, 100, 0, TIMEOUT_NANOS);
            sendAndExpect(
                    FeedOutcome.Events.class,
                    "feed",
                    (node, listener) -> node.feeds().changes(feed, listener::accept));
        }
    }

    private void get(Key key, @Nullable CausalContext context) {
        GetRequest request =
                new GetRequest(key, context, null, null, randomQuorumKind(), TIMEOUT_NANOS);
        sendAndExpect(
                ReadOutcome.Read.class,
                "read of " + key,
                (node, listener) -> node.ordinaryKeys().get(request, listener::accept));
    }

    private @Nullable CausalContext put(Key key, Value value, @Nullable CausalContext context) {
        return put(key, new KeyWrite.Store(value), context);
    }

    private @Nullable CausalContext put(Key key, KeyWrite action, @Nullable CausalContext context) {
        PutRequest request =
                new PutRequest(
                        key,
                        action,
                        context,
                        null,
                        null,
                        null,
                        randomQuorumKind(),
                        TIMEOUT_NANOS,
                        null);
        WriteOutcome.Written written =
                sendAndExpect(
                        WriteOutcome.Written.class,
                        "write of " + key,
                        (node, listener) -> node.ordinaryKeys().put(request, listener::accept));
        return written == null ? null : written.context();
    }

    private void updateMap(List<MapEntry> added, List<MapEntry> removed) {
        put(
                key("map"),
                new KeyWrite.UpdateMap(new MapUpdate(added, removed, List.of(), 1 << 20)),
                null);
    }

    private void writeStrong(Key key, Value value, @Nullable String requestId) {
        StrongRequest request =
                new StrongRequest(
                        key,
                        new StrongRequest.Change(Condition.Always.ALWAYS, value, requestId),
                        null,
                        TIMEOUT_NANOS);
        sendAndExpect(
                StrongOutcome.Changed.class,
                "strong write of " + key,
                (node, listener) -> node.strongKeys().execute(request, listener::accept));
    }

    /** Sends one request through any node, and returns its outcome if that is the expected one. */
    private <T> @Nullable T sendAndExpect(
            Class<T> expectedType, String name, BiConsumer<Node, Consumer<Object>> request) {
        List<Object> outcomes = new ArrayList<>();
        Node node = anyServer().node();
        request.accept(node, outcomes::add);
        long deadline = cluster.scheduler().now() + 2 * TIMEOUT_NANOS;
        while (outcomes.isEmpty() && cluster.scheduler().now() < deadline) {
            cluster.scheduler().time().advanceMillis(5);
        }
        if (outcomes.size() == 1 && expectedType.isInstance(outcomes.getFirst())) {
            return expectedType.cast(outcomes.getFirst());
        }
        failures.add(phase + ": " + name + " through " + node.self() + " ended with " + outcomes);
        return null;
    }

    private SimulatedProcess anyServer() {
        return cluster.servingProcesses().get(random.nextInt(cluster.servingProcesses().size()));
    }

    private Quorum.Kind randomQuorumKind() {
        List<Quorum.Kind> kinds = new ArrayList<>(List.of(Quorum.Kind.values()));
        if (!cluster.scenario().hasRegions()) {
            kinds.remove(Quorum.Kind.LOCAL);
        }
        return kinds.get(random.nextInt(kinds.size()));
    }

    private static Key key(String name) {
        return key(BUCKET, name);
    }

    private static Key key(String bucket, String name) {
        return Key.of(bucket, name.getBytes(UTF_8));
    }
}
