package coterie.simulator.cluster;

import static coterie.simulator.cluster.ExpiringCluster.KEY;
import static coterie.simulator.cluster.ExpiringCluster.TIMEOUT_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.Failure;
import coterie.replication.api.KeyWrite;
import coterie.replication.api.PutRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.WriteOutcome;
import coterie.replication.shard.Event;
import coterie.replication.transport.message.RepairReply;
import coterie.replication.transport.message.RepairRequest;
import coterie.replication.transport.message.WriteRequest;
import coterie.ring.NodeId;
import coterie.storage.Change;
import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.map.MapView;
import coterie.storage.table.ShardTable;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import java.math.BigInteger;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Maps on real nodes in virtual time: who coordinates, and when totals are folded. */
class MapClusterTest {

    private final ExpiringCluster nodes =
            new ExpiringCluster(ExpiryFault.NONE, Scenario.RepairConfig.DEFAULT);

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
        return nodes.ask(listener -> nodes.node(node).ordinaryKeys().put(put, listener::accept));
    }

    private static MapUpdate adding(MapEntry entry) {
        return new MapUpdate(List.of(entry), List.of(), List.of(), 1 << 20);
    }

    private void increment(int node, String requestId) {
        assertThat(update(node, adding(MapEntry.counter("n", requestId, 1)), 2, Quorum.Kind.SLOPPY))
                .isInstanceOf(WriteOutcome.Written.class);
    }

    private long count(int node) {
        return MapView.of(nodes.stored(node))
                .counters()
                .getOrDefault("n", BigInteger.ZERO)
                .longValueExact();
    }

    private void crash(int node) {
        nodes.machines.get(node).crash();
        nodes.machines.get(node).start();
        nodes.pass(1_500);
    }

    private void leaveTotals(int count) {
        for (int i = 0; i < count; i++) {
            increment(i % 3, "");
            crash(i % 3);
        }
    }

    /** Runs anti-entropy on all nodes that are up, every 20 s. */
    private void idle(int seconds) {
        for (int passed = 0; passed < seconds; passed += 20) {
            nodes.cluster.processes().forEach(one -> one.node().repair().startRound(_ -> {}));
            nodes.pass(20_000);
        }
    }

    private void assertConverged(long count, int maxEntries) {
        assertThat(List.of(nodes.stored(1), nodes.stored(2))).containsOnly(nodes.stored(0));
        assertThat(count(0)).isEqualTo(count);
        assertThat(nodes.stored(0).values()).hasSizeLessThanOrEqualTo(maxEntries);
    }

    @Test
    void aFallbackCountsTowardsWButNeverCoordinates() {
        nodes.machines.get(1).crash();
        nodes.machines.get(2).crash();
        nodes.pass(10_000);
        increment(3, "");
        nodes.machines.get(0).crash();
        nodes.pass(10_000);

        assertThat(update(3, adding(MapEntry.counter("n", "", 1)), 1, Quorum.Kind.SLOPPY))
                .isInstanceOfSatisfying(
                        Failure.QuorumNotMet.class,
                        missed ->
                                assertThat(missed.outcome())
                                        .isEqualTo(Failure.Outcome.NOTHING_DONE));
    }

    @Test
    void aReplicaThatMissedAnAddStillRemovesIt() {
        nodes.machines.get(2).crash();
        MapEntry tea = MapEntry.element("items", "tea");
        update(0, adding(tea), 2, Quorum.Kind.STRICT);
        nodes.interceptor.loses =
                (_, message) ->
                        message instanceof WriteRequest.Deliver
                                || message instanceof RepairRequest<?>;
        nodes.machines.get(2).start();
        nodes.pass(5_000);
        assertThat(nodes.stored(2).values()).isEmpty();

        assertThat(
                        update(
                                2,
                                new MapUpdate(List.of(), List.of(tea), List.of(), 1 << 20),
                                3,
                                Quorum.Kind.STRICT))
                .isInstanceOf(WriteOutcome.Written.class);

        assertThat(nodes.stored(0).isAbsent()).isTrue();
    }

    @Test
    void aReplicaThatMissedADeleteTakesAPlainValueButNoneReplacesALiveMap() {
        update(0, adding(MapEntry.flag("f")), 3, Quorum.Kind.STRICT);
        nodes.interceptor.loses =
                (to, message) ->
                        to.equals(nodes.machines.get(2).id())
                                && (message instanceof WriteRequest<?>
                                        || message instanceof RepairRequest<?>);
        update(0, adding(MapEntry.flag("g")), 2, Quorum.Kind.STRICT);
        Content plain = NamedValues.named("plain", 0);
        PutRequest early =
                new PutRequest(
                        KEY, plain, nodes.stored(0).context(), null, null, null, TIMEOUT_NANOS);
        assertThat(nodes.ask(listener -> nodes.node(2).ordinaryKeys().put(early, listener::accept)))
                .isEqualTo(new WriteOutcome.Refused(Change.WrongType.WRONG_TYPE));

        nodes.put(2, plain, nodes.put(0, Tombstone.TOMBSTONE, null, 2), 3);

        assertThat(nodes.get(2)).containsExactly("plain");
    }

    @Test
    void totalsAreFoldedOnlyOnceEveryMemberIsUpAndRunningOnesStay() {
        leaveTotals(21);
        IntStream.range(0, 3).forEach(node -> increment(node, ""));
        nodes.machines.get(3).crash();
        idle(240);
        assertThat(nodes.count(Event.TOTALS_FOLDED)).isZero();

        nodes.machines.get(3).start();
        idle(240);
        IntStream.range(0, 3).forEach(node -> increment(node, ""));
        idle(20);

        assertConverged(27, 4);
        assertThat(nodes.rows(ShardTable.FOLDS)).isZero();
    }

    @Test
    void nothingIsFoldedWhileOneReplicaLacksItsProof() {
        leaveTotals(21);
        NodeId second = nodes.machines.get(1).id();
        // It responds to the others, but never completes a comparison of its own.
        nodes.interceptor.loses =
                (to, message) -> to.equals(second) && message instanceof RepairReply;
        crash(1);
        idle(300);

        assertThat(nodes.count(Event.TOTALS_FOLDED)).isZero();
    }

    @Test
    void requestIdsCountOnceForTenMinutesAndAreFoldedAfterwards() {
        IntStream.range(0, 30).forEach(i -> increment(i % 4, "id" + i));
        idle(560);
        IntStream.range(0, 30).forEach(i -> increment((i + 1) % 4, "id" + i));
        assertThat(nodes.count(Event.TOTALS_FOLDED)).isZero();

        idle(300);

        assertConverged(30, 1);
    }

    @Test
    @Tag("ci")
    void aCounterStaysSmallThrough500CrashesAndLostDisks() {
        int maxBytes = 0;
        for (int round = 0; round < 100; round++) {
            leaveTotals(4);
            increment(round % 3, "");
            idle(20);
            Machine replaced = nodes.machines.get(round % 3);
            replaced.crash();
            replaced.wipe(IntStream.range(0, replaced.shards()).boxed().toList());
            replaced.start();
            idle(round % 2 == 0 ? 20 : 200);
            Output record = new Output();
            VersionCodec.encode(record, nodes.stored(0));
            maxBytes = Math.max(maxBytes, record.size());
        }

        assertConverged(500, 40);
        assertThat(maxBytes).isLessThan(2_048);
    }
}
