package coterie.simulator.cluster;

import static coterie.simulator.cluster.FourNodeCluster.KEY;
import static coterie.simulator.cluster.FourNodeCluster.TIMEOUT_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.environment.Event;
import coterie.cluster.message.Message;
import coterie.replication.repair.RepairReply;
import coterie.replication.repair.RepairRequest;
import coterie.replication.replica.WriteRequest;
import coterie.ring.NodeId;
import coterie.simulator.check.NamedValues;
import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.map.CounterFolding;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.map.MapView;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.Change;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests maps on real nodes in virtual time: which node coordinates, and when a counter's per-actor
 * totals are folded into one.
 */
class MapClusterTest {

    private final FourNodeCluster cluster =
            new FourNodeCluster(ExpiryFault.NONE, Scenario.RepairConfig.DEFAULT);

    private Object update(int node, MapUpdate update, int w, Quorum.Kind kind) {
        PutRequest put =
                new PutRequest(
                        KEY,
                        new KeyWrite.UpdateMap(update),
                        null,
                        null,
                        3,
                        new ReplicaCount.Exactly(w),
                        kind,
                        TIMEOUT_NANOS,
                        null);
        return cluster.sendAndAwait(
                listener -> cluster.node(node).ordinaryKeys().put(put, listener::accept));
    }

    private static MapUpdate adding(MapEntry entry) {
        return new MapUpdate(List.of(entry), List.of(), List.of(), 1 << 20);
    }

    private void increment(int node, String requestId) {
        assertThat(update(node, adding(MapEntry.counter("n", requestId, 1)), 2, Quorum.Kind.SLOPPY))
                .isInstanceOf(WriteOutcome.Written.class);
    }

    private long counterValue(int node) {
        return MapView.of(cluster.storedSiblings(node))
                .counters()
                .getOrDefault("n", BigInteger.ZERO)
                .longValueExact();
    }

    private void restart(int node) {
        cluster.machines.get(node).crash();
        cluster.machines.get(node).start();
        cluster.advanceMillis(1_500);
    }

    private void incrementAndRestart(int count) {
        for (int i = 0; i < count; i++) {
            increment(i % 3, "");
            restart(i % 3);
        }
    }

    /** Runs anti-entropy on all nodes that are up, every 20 s. */
    private void runRepairFor(int seconds) {
        for (int elapsedSeconds = 0; elapsedSeconds < seconds; elapsedSeconds += 20) {
            cluster.simulation
                    .processes()
                    .forEach(process -> process.node().repair().startRound(_ -> {}));
            cluster.advanceMillis(20_000);
        }
    }

    private void assertConverged(long count, int maxEntries) {
        assertThat(List.of(cluster.storedSiblings(1), cluster.storedSiblings(2)))
                .containsOnly(cluster.storedSiblings(0));
        assertThat(counterValue(0)).isEqualTo(count);
        assertThat(cluster.storedSiblings(0).values()).hasSizeLessThanOrEqualTo(maxEntries);
    }

    private void addEntries(int count, IntFunction<MapEntry> entry) {
        MapUpdate all =
                new MapUpdate(
                        IntStream.range(0, count).mapToObj(entry).toList(),
                        List.of(),
                        List.of(),
                        1 << 20);
        assertThat(update(0, all, 3, Quorum.Kind.STRICT)).isInstanceOf(WriteOutcome.Written.class);
    }

    private List<WriteRequest<?>> recordWrites() {
        List<WriteRequest<?>> sent = new ArrayList<>();
        cluster.interceptor.dropFilter =
                (_, message) -> {
                    if (message instanceof WriteRequest<?> write) {
                        sent.add(write);
                    }
                    return false;
                };
        return sent;
    }

    private void dropWritesTo(int node) {
        cluster.interceptor.dropFilter =
                (to, message) ->
                        to.equals(cluster.machines.get(node).id())
                                && message instanceof WriteRequest<?>;
    }

    @Test
    void messagesDoNotGrowWithTheMap() {
        for (int size : new int[] {99, 999, 9_999}) {
            addEntries(size, i -> MapEntry.element("s", "e" + i));
            List<WriteRequest<?>> sent = recordWrites();
            increment(1, "");

            assertThat(sent)
                    .hasSize(2)
                    .allSatisfy(message -> {
                        Output out = new Output();
                        message.encode(out);
                        assertThat(out.size()).isLessThan(150);
                    });
        }
    }

    @Test
    void aReplicaThatMissedAPatchReceivesTheWholeMapAndCountsTowardsW() {
        addEntries(1_000, i -> MapEntry.flag("f" + i));
        dropWritesTo(2);
        increment(0, "");
        List<WriteRequest<?>> sent = recordWrites();

        assertThat(update(1, adding(MapEntry.counter("n", "", 1)), 3, Quorum.Kind.STRICT))
                .isInstanceOf(WriteOutcome.Written.class);

        assertThat(sent).filteredOn(WriteRequest.Replicate.class::isInstance).hasSize(1);
        assertConverged(2, 1_002);
    }

    @Test
    void oneSlowTransferBringsAReplicaOfABusyMapUpToDate() {
        addEntries(100, i -> MapEntry.flag("f" + i));
        dropWritesTo(2);
        increment(0, "");
        List<Message> transfers = new ArrayList<>();
        cluster.interceptor.dropFilter =
                (_, message) -> message instanceof WriteRequest.Replicate && transfers.add(message);
        for (int i = 0; i < 10; i++) {
            increment(0, "");
            cluster.advanceMillis(15);
        }
        assertThat(transfers).hasSize(1);

        List<WriteRequest<?>> sent = recordWrites();
        cluster.machines.get(0).process().send(cluster.machines.get(2).id(), transfers.getFirst());
        cluster.advanceMillis(200);

        assertThat(sent).hasSize(1);
        assertConverged(11, 101);
    }

    @Test
    void aPatchWaitsForTheOneThatItHasOvertaken() {
        addEntries(100, i -> MapEntry.flag("f" + i));
        List<Message> delayed = new ArrayList<>();
        cluster.interceptor.dropFilter =
                (to, message) ->
                        to.equals(cluster.machines.get(2).id())
                                && message instanceof WriteRequest<?>
                                && delayed.add(message);
        increment(0, "");
        List<WriteRequest<?>> sent = recordWrites();
        increment(1, "");

        cluster.machines.get(0).process().send(cluster.machines.get(2).id(), delayed.getFirst());
        cluster.advanceMillis(200);

        assertThat(sent).hasOnlyElementsOfType(WriteRequest.ReplicatePatch.class);
        assertConverged(2, 102);
    }

    @Test
    void manyRequestIdsGoToAFallbackOnlyIfWNeedsItAndRepairReplacesTheirHints() {
        addEntries(1_000, i -> MapEntry.counter("c" + i, "i".repeat(128), 1));
        cluster.machines.get(2).crash();
        cluster.advanceMillis(10_000);
        List<WriteRequest<?>> sent = recordWrites();

        increment(0, "one");
        cluster.advanceMillis(6_000);
        assertThat(sent).hasOnlyElementsOfType(WriteRequest.ReplicatePatch.class);
        assertThat(cluster.rowCount(ShardTable.HINTS)).isZero();
        cluster.machines.get(2).start();
        cluster.advanceMillis(20_000);
        assertConverged(1, 1_001);

        cluster.machines.get(1).crash();
        cluster.machines.get(2).crash();
        cluster.advanceMillis(10_000);
        increment(0, "two");
        assertThat(cluster.rowCount(ShardTable.HINTS)).isOne();
    }

    @Test
    @Tag("ci")
    void blocksOfRequestIdsAreFoldedOnAllReplicasAtOnce() {
        addEntries(MapUpdate.MAX_ENTRIES, i -> MapEntry.counter("n", "single" + i, 0));
        IntStream.range(0, 150).forEach(i -> increment(i % 4, "id" + i % 101));
        restart(1);
        for (int round = 0;
                round < 1_000 && cluster.eventCount(Event.COUNTER_TOTALS_FOLDED) == 0;
                round++) {
            if (round % 20 == 0) {
                cluster.simulation
                        .processes()
                        .forEach(process -> process.node().repair().startRound(_ -> {}));
            }
            cluster.advanceMillis(1_000);
        }
        cluster.advanceMillis(100);

        assertConverged(101, 1);
    }

    /** A removal is exact only for ids that have entries of their own. */
    @Test
    void idsShareAnEntryOnlyOnceTheMapIsFullOfThem() {
        addEntries(MapUpdate.MAX_ENTRIES - 2, i -> MapEntry.counter("n", "single" + i, 0));

        IntStream.range(0, 5).forEach(i -> increment(0, "id" + i));
        cluster.advanceMillis(200);

        assertConverged(5, MapUpdate.MAX_ENTRIES + 1);
    }

    @Test
    void aFallbackCountsTowardsWButNeverCoordinates() {
        cluster.machines.get(1).crash();
        cluster.machines.get(2).crash();
        cluster.advanceMillis(10_000);
        increment(3, "");
        cluster.machines.get(0).crash();
        cluster.advanceMillis(10_000);

        assertThat(update(3, adding(MapEntry.counter("n", "", 1)), 1, Quorum.Kind.SLOPPY))
                .isInstanceOfSatisfying(
                        Failure.QuorumNotMet.class,
                        failure ->
                                assertThat(failure.outcome())
                                        .isEqualTo(Failure.Outcome.NOTHING_DONE));
    }

    @Test
    void replicaCanRemoveSetElementWhoseAdditionItMissed() {
        cluster.machines.get(2).crash();
        MapEntry element = MapEntry.element("items", "tea");
        update(0, adding(element), 2, Quorum.Kind.STRICT);
        cluster.interceptor.dropFilter =
                (_, message) ->
                        message instanceof WriteRequest.DeliverHint
                                || message instanceof RepairRequest<?>;
        cluster.machines.get(2).start();
        cluster.advanceMillis(5_000);
        assertThat(cluster.storedSiblings(2).values()).isEmpty();

        assertThat(
                        update(
                                2,
                                new MapUpdate(List.of(), List.of(element), List.of(), 1 << 20),
                                3,
                                Quorum.Kind.STRICT))
                .isInstanceOf(WriteOutcome.Written.class);

        assertThat(cluster.storedSiblings(0).isAbsent()).isTrue();
    }

    @Test
    void plainValueCanReplaceDeletedMapButNotLiveMapAtStaleReplica() {
        update(0, adding(MapEntry.flag("f")), 3, Quorum.Kind.STRICT);
        cluster.interceptor.dropFilter =
                (to, message) ->
                        to.equals(cluster.machines.get(2).id())
                                && (message instanceof WriteRequest<?>
                                        || message instanceof RepairRequest<?>);
        update(0, adding(MapEntry.flag("g")), 2, Quorum.Kind.STRICT);
        Content plain = NamedValues.create("plain", 0);
        PutRequest putOverLiveMap =
                new PutRequest(
                        KEY,
                        plain,
                        cluster.storedSiblings(0).context(),
                        null,
                        null,
                        null,
                        TIMEOUT_NANOS);
        assertThat(
                        cluster.sendAndAwait(listener ->
                                cluster.node(2)
                                        .ordinaryKeys()
                                        .put(putOverLiveMap, listener::accept)))
                .isEqualTo(new WriteOutcome.Rejected(Change.WrongType.WRONG_TYPE));

        cluster.put(2, plain, cluster.put(0, Tombstone.TOMBSTONE, null, 2), 3);

        assertThat(cluster.get(2)).containsExactly("plain");
    }

    @Test
    void totalsOfInactiveActorsAreFoldedOnlyWhenEveryMemberIsUp() {
        incrementAndRestart(21);
        IntStream.range(0, 3).forEach(node -> increment(node, ""));
        cluster.machines.get(3).crash();
        cluster.advanceMillis(CounterFolding.RETRY_WINDOW_MILLIS);
        runRepairFor(240);
        assertThat(cluster.eventCount(Event.COUNTER_TOTALS_FOLDED)).isZero();

        cluster.machines.get(3).start();
        runRepairFor(240);
        IntStream.range(0, 3).forEach(node -> increment(node, ""));
        runRepairFor(20);

        assertConverged(27, 4);
        assertThat(cluster.rowCount(ShardTable.FOLDS)).isZero();
    }

    @Test
    void nothingIsFoldedWhileOneReplicaCannotCompleteRepair() {
        incrementAndRestart(21);
        NodeId second = cluster.machines.get(1).id();
        // The replica responds to the others, but never completes a repair session of its own.
        cluster.interceptor.dropFilter =
                (to, message) -> to.equals(second) && message instanceof RepairReply;
        restart(1);
        cluster.advanceMillis(CounterFolding.RETRY_WINDOW_MILLIS);
        runRepairFor(300);

        assertThat(cluster.eventCount(Event.COUNTER_TOTALS_FOLDED)).isZero();
    }

    @Test
    @Tag("ci")
    void requestIdsDeduplicateIncrementsForTenMinutesAndAreThenFolded() {
        IntStream.range(0, 30).forEach(i -> increment(i % 4, "id" + i));
        runRepairFor(560);
        IntStream.range(0, 30).forEach(i -> increment((i + 1) % 4, "id" + i));
        assertThat(cluster.eventCount(Event.COUNTER_TOTALS_FOLDED)).isZero();

        runRepairFor(300);

        assertConverged(30, 1);
    }

    @Test
    @Tag("long")
    @Tag("ordinary-seeds")
    void aCounterStaysSmallThrough500CrashesAndLostDisks() {
        int maxBytes = 0;
        for (int round = 0; round < 100; round++) {
            incrementAndRestart(4);
            increment(round % 3, "");
            runRepairFor(20);
            Machine replaced = cluster.machines.get(round % 3);
            replaced.crash();
            replaced.wipe(IntStream.range(0, replaced.shardCount()).boxed().toList());
            replaced.start();
            runRepairFor(round % 2 == 0 ? 20 : 200);
            Output record = new Output();
            VersionCodec.encode(record, cluster.storedSiblings(0));
            maxBytes = Math.max(maxBytes, record.size());
        }

        assertThat(cluster.storedSiblings(0).values()).hasSizeLessThanOrEqualTo(40);
        // A fold that has just happened reaches the other replicas with the next repair.
        runRepairFor(300);
        assertConverged(500, 40);
        assertThat(maxBytes).isLessThan(2_048);
    }

    private void incrementExpiring(int node, long ttlMillis) {
        MapUpdate update =
                adding(MapEntry.counter("n", "", 1))
                        .expiringAt(cluster.node(node).clusterMillis() + ttlMillis);
        assertThat(update(node, update, 2, Quorum.Kind.STRICT))
                .isInstanceOf(WriteOutcome.Written.class);
        cluster.advanceMillis(100);
    }

    @Test
    void anExpiredMapIsUnlistedAndPurged() {
        addEntries(100, i -> MapEntry.flag("f" + i));
        incrementExpiring(3, 5_000);
        assertThat(cluster.listedKeyCount(3)).isOne();
        cluster.advanceMillis(6_000);
        assertThat(cluster.listedKeyCount(3)).isZero();
        cluster.advanceMillis(12_000);
        restart(1);

        runRepairFor(300);

        assertConverged(0, 0);
        assertThat(cluster.rowCount(ShardTable.EXPIRIES) + cluster.rowCount(ShardTable.FOLDS))
                .isZero();
    }

    @Test
    void expiredEntriesBesideANewMapAreFreed() {
        addEntries(100, i -> MapEntry.flag("f" + i));
        incrementExpiring(0, 5_000);
        cluster.advanceMillis(6_000);
        incrementExpiring(0, 3_600_000);

        runRepairFor(300);

        assertConverged(1, 2);
        assertThat(cluster.rowCount(ShardTable.FOLDS)).isZero();
    }

    @Test
    void aReplicaThatMissedARenewalDestroysNothing() {
        incrementExpiring(2, 5_000);
        cluster.interceptor.dropFilter =
                (to, message) ->
                        message instanceof RepairRequest<?>
                                || (to.equals(cluster.machines.get(2).id())
                                        && message instanceof WriteRequest<?>);
        incrementExpiring(0, 3_600_000);
        cluster.advanceMillis(30_000);
        assertThat(cluster.storedSiblings(2).isAbsent()).isTrue();
        increment(2, "");
        cluster.interceptor.dropFilter = (_, _) -> false;

        runRepairFor(300);

        assertConverged(3, 5);
        assertThat(cluster.listedKeyCount(3)).isOne();
    }
}
