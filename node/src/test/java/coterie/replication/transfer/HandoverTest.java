package coterie.replication.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.testkit.TestRings;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.replication.repair.RepairReply;
import coterie.replication.repair.RepairRequest;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Merge;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the handover of records and hints that a node should no longer hold. */
class HandoverTest {

    private static final int PARTITIONS = 8;
    private static final int REPLICA_COUNT = 3;
    private static final List<Key> KEYS =
            IntStream.range(0, 60).mapToObj(ShardFixture::key).toList();

    private final ScriptedCluster cluster = new ScriptedCluster(3, PARTITIONS);

    private void storeEverywhere() {
        for (int i = 0; i < KEYS.size(); i++) {
            for (String node : new String[] {"n1", "n2", "n3"}) {
                cluster.store(
                        node, KEYS.get(i), ShardFixture.siblingsWithCounter(i + 1), REPLICA_COUNT);
            }
        }
    }

    /** Joins n4, waits for its fetches, and switches reads to the new ring. */
    private void joinAndSwitch() {
        cluster.start("n4");
        cluster.join("n4");
        cluster.allowTransfers();
        cluster.advanceMillis(30_000);
        assertThat(cluster.fetchesLeft()).isZero();
        cluster.advanceRingChange();
    }

    private void assertKeysOnlyOnPrimaries(List<String> nodes) {
        Ring ring = cluster.membership().ring();
        for (Key key : KEYS) {
            for (String node : nodes) {
                boolean isPrimary =
                        TestRings.primaries(ring, key, REPLICA_COUNT)
                                .contains(ScriptedCluster.id(node));
                assertThat(cluster.hasRecord(ScriptedCluster.id(node), key))
                        .as("%s at %s", key, node)
                        .isEqualTo(isPrimary);
            }
        }
    }

    @Test
    void movedRecordsAreDroppedOnceAllNewReplicasHoldThem() {
        storeEverywhere();
        joinAndSwitch();
        cluster.advanceMillis(5_000);
        assertThat(cluster.count(Event.RECORD_DROPPED)).isZero();

        cluster.advanceRingChange();
        assertThat(cluster.membership().pendingDrops()).isNotEmpty();
        assertThat(cluster.dropsLeft()).isPositive();
        cluster.advanceMillis(30_000);

        assertThat(cluster.dropsLeft()).isZero();
        assertKeysOnlyOnPrimaries(List.of("n1", "n2", "n3", "n4"));
    }

    @Test
    void aDropWaitsForANewReplicaThatCannotBeReached() {
        storeEverywhere();
        joinAndSwitch();
        cluster.crash("n4");
        cluster.advanceRingChange();
        cluster.advanceMillis(60_000);
        assertThat(cluster.dropsLeft()).isPositive();
        assertThat(cluster.count(Event.RECORD_DROPPED)).isZero();

        cluster.start("n4");
        cluster.advanceMillis(60_000);

        assertThat(cluster.dropsLeft()).isZero();
        assertKeysOnlyOnPrimaries(List.of("n1", "n2", "n3", "n4"));
    }

    @Test
    void aDropWaitsForTheReplyOfEveryNewReplica() {
        storeEverywhere();
        joinAndSwitch();
        cluster.setMessageFilter((to, message) ->
                !(message instanceof RepairRequest.FindMissing
                        && to.equals(ScriptedCluster.id("n4"))));

        cluster.advanceRingChange();
        cluster.advanceMillis(5_000);

        assertThat(cluster.sentBy("n2", RepairReply.Missing.class)).isNotEmpty();
        assertThat(cluster.count(Event.RECORD_DROPPED)).isZero();
    }

    @Test
    void nodeThatReturnsAfterTheChangeHandsOverRecordsThatOnlyItHolds() {
        cluster.advanceMillis(5_000);
        for (int i = 0; i < KEYS.size(); i++) {
            cluster.store(
                    "n1", KEYS.get(i), ShardFixture.siblingsWithCounter(i + 1), REPLICA_COUNT);
        }
        cluster.crash("n1");
        joinWithoutN1();
        cluster.advanceRingChange();
        cluster.advanceRingChange();
        assertThat(cluster.membership().pendingDrops()).containsKey(ScriptedCluster.id("n1"));

        cluster.start("n1");
        assertThat(cluster.transferStatus("n1").dropsLeft()).isPositive();
        cluster.advanceMillis(60_000);

        assertThat(cluster.transferStatus("n1").dropsLeft()).isZero();
        Ring ring = cluster.membership().ring();
        int handedOver = 0;
        for (Key key : KEYS) {
            List<NodeId> primaries = TestRings.primaries(ring, key, REPLICA_COUNT);
            if (!primaries.contains(ScriptedCluster.id("n1"))) {
                handedOver++;
                assertThat(primaries).allMatch(primary -> cluster.hasRecord(primary, key));
                assertThat(cluster.hasRecord(ScriptedCluster.id("n1"), key)).isFalse();
            }
        }
        assertThat(handedOver).isPositive();
        assertThat(cluster.count(Event.RECORD_HANDED_OVER)).isPositive();
    }

    /** Starts the join of n4, which fetches from the nodes that are up. */
    private void joinWithoutN1() {
        cluster.start("n4");
        cluster.join("n4");
        cluster.allowTransfers();
        cluster.advanceMillis(10_000);
    }

    @Test
    void updateDuringHandoverReachesTheNewReplicasBeforeTheRecordIsDropped() {
        storeEverywhere();
        joinAndSwitch();
        Ring next = cluster.targetRing();
        Key key = keyMovedAwayFrom("n1", next);
        Siblings newer = ShardFixture.siblingsWithCounter(1_000);
        boolean[] changed = new boolean[1];
        cluster.setMessageFilter((to, message) -> {
            if (message instanceof RepairReply.Missing
                    && to.equals(ScriptedCluster.id("n1"))
                    && !changed[0]) {
                changed[0] = true;
                cluster.engine("n1")
                        .update(
                                key,
                                new Merge(new ReplicatedRecord(newer, REPLICA_COUNT), false),
                                _ -> {});
            }
            return true;
        });
        cluster.advanceRingChange();
        cluster.advanceMillis(5_000);

        assertThat(changed[0]).isTrue();
        assertThat(cluster.dropsLeft()).isZero();
        assertThat(cluster.hasRecord(ScriptedCluster.id("n1"), key)).isFalse();
        assertThat(TestRings.primaries(next, key, REPLICA_COUNT))
                .allSatisfy(node ->
                        assertThat(cluster.readLocal(node.value(), key).siblings().values())
                                .anyMatch(sibling -> newer.values().contains(sibling)));
    }

    /** The record's N is unknown until all other replicas have replied. */
    @Test
    void replacementForACorruptRecordIsKeptUntilItIsVerified() {
        Key key = KEYS.getFirst();
        List<NodeId> replicas = TestRings.possibleReplicas(cluster.membership().ring(), key);
        String second = replicas.get(1).value();
        String last = replicas.get(2).value();
        storeEverywhere();
        cluster.crash(second);
        cluster.corrupt(last, key);
        cluster.store(last, key, Siblings.NONE, 1);
        cluster.crash(last);
        cluster.start(last);
        cluster.advanceMillis(30_000);
        assertThat(cluster.readLocal(last, key).verified())
                .as("the replacement is unverified")
                .isFalse();

        cluster.start(second);
        cluster.advanceMillis(60_000);

        assertThat(cluster.readLocal(last, key).verified()).isTrue();
        assertThat(cluster.readLocal(last, key).siblings())
                .isEqualTo(ShardFixture.siblingsWithCounter(1));
    }

    /** Finds a key of which the node is not a primary in the next ring. */
    private Key keyMovedAwayFrom(String node, Ring next) {
        return KEYS.stream()
                .filter(key ->
                        !TestRings.primaries(next, key, REPLICA_COUNT)
                                .contains(ScriptedCluster.id(node)))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void leavingNodeCompletesHandoverOnlyWhenTheNewReplicasHoldItsRecords() {
        ScriptedCluster fourNodes = new ScriptedCluster(4, PARTITIONS);
        for (int i = 0; i < KEYS.size(); i++) {
            fourNodes.store(
                    "n4", KEYS.get(i), ShardFixture.siblingsWithCounter(i + 1), REPLICA_COUNT);
        }
        fourNodes.beginRingChange(new RingChange.Leave(ScriptedCluster.id("n4"), false));
        fourNodes.isolate("n4");
        fourNodes.advanceRingChange();
        assertThat(fourNodes.transferStatus("n4").handoversLeft()).isPositive();
        fourNodes.advanceMillis(30_000);
        assertThat(fourNodes.transferStatus("n4").handoversLeft()).isPositive();

        fourNodes.reconnect("n4");
        fourNodes.advanceMillis(60_000);

        assertThat(fourNodes.transferStatus("n4").handoversLeft()).isZero();
        for (Key key : KEYS) {
            assertThat(TestRings.primaries(fourNodes.targetRing(), key, REPLICA_COUNT))
                    .allMatch(primary -> fourNodes.hasRecord(primary, key));
            assertThat(fourNodes.hasRecord(ScriptedCluster.id("n4"), key)).isTrue();
        }
    }

    @Test
    void leavingNodeReroutesItsHints() {
        ScriptedCluster fourNodes = new ScriptedCluster(4, PARTITIONS);
        Key key = keyOf(fourNodes.membership().ring(), "n1");
        fourNodes.crash("n1");
        fourNodes.advanceMillis(20_000);
        fourNodes.update(
                "n4",
                new Slot.Hint(ScriptedCluster.id("n1"), key),
                new StoreHint(
                        new ReplicatedRecord(ShardFixture.siblingsWithCounter(1), REPLICA_COUNT),
                        true));
        fourNodes.beginRingChange(new RingChange.Leave(ScriptedCluster.id("n4"), false));
        fourNodes.advanceMillis(5_000);
        fourNodes.advanceRingChange();
        assertThat(fourNodes.transferStatus("n4").handoversLeft()).isPositive();
        fourNodes.advanceMillis(60_000);

        assertThat(fourNodes.engine("n4").hintBacklogs()).isEmpty();
        assertThat(fourNodes.engine("n4").pendingRepairs())
                .as("the leave can still be cancelled")
                .containsKey(
                        new PendingRepair(
                                fourNodes.targetRing().partitioner().of(key),
                                ScriptedCluster.id("n1"),
                                PendingRepair.Reason.MISSED_HINT));
        assertThat(TestRings.primaries(fourNodes.targetRing(), key, REPLICA_COUNT))
                .anyMatch(node ->
                        !node.equals(ScriptedCluster.id("n1")) && fourNodes.hasRecord(node, key));
    }

    /** A key of which the node is a primary. */
    private static Key keyOf(Ring ring, String node) {
        return KEYS.stream()
                .filter(key ->
                        TestRings.primaries(ring, key, REPLICA_COUNT)
                                .contains(ScriptedCluster.id(node)))
                .findFirst()
                .orElseThrow();
    }

    /**
     * One replica is isolated, and gets the record through anti-entropy repair after it reconnects.
     */
    @Test
    void hintForARemovedNodeReachesTheCurrentReplicas() {
        ScriptedCluster fiveNodes = new ScriptedCluster(5, PARTITIONS);
        RingChange change = new RingChange.Remove(ScriptedCluster.id("n5"), false);
        Ring before = fiveNodes.membership().ring();
        Ring next = change.appliedTo(before);
        Key key =
                KEYS.stream()
                        .filter(candidate ->
                                TestRings.primaries(before, candidate, REPLICA_COUNT)
                                        .contains(n5()))
                        .filter(candidate ->
                                !lastPrimary(next, candidate).equals(ScriptedCluster.id("n1")))
                        .findFirst()
                        .orElseThrow();
        NodeId isolated = lastPrimary(next, key);
        fiveNodes.advanceMillis(10_000);
        fiveNodes.crash("n5");
        fiveNodes.advanceMillis(20_000);
        StoreHint hint =
                new StoreHint(
                        new ReplicatedRecord(ShardFixture.siblingsWithCounter(1), REPLICA_COUNT),
                        true);
        fiveNodes.update("n1", new Slot.Hint(n5(), key), hint);
        fiveNodes.beginRingChange(change);
        fiveNodes.advanceMillis(5_000);
        assertThat(fiveNodes.engine("n1").hintBacklogs()).hasSize(1);
        fiveNodes.isolate(isolated.value());
        fiveNodes.advanceRingChange();
        fiveNodes.advanceRingChange();
        fiveNodes.advanceMillis(10_000);

        assertThat(fiveNodes.engine("n1").hintBacklogs()).isEmpty();
        assertThat(fiveNodes.count(Event.HINT_REROUTED)).isEqualTo(1);
        assertThat(fiveNodes.hasRecord(isolated, key)).isFalse();
        PartitionId partition = next.partitioner().of(key);
        assertThat(fiveNodes.engine("n1").pendingRepairs())
                .containsOnlyKeys(
                        new PendingRepair(partition, isolated, PendingRepair.Reason.MISSED_HINT));
        fiveNodes.reconnect(isolated.value());
        fiveNodes.advanceMillis(60_000);
        assertThat(fiveNodes.engine("n1").pendingRepairs()).isEmpty();
        assertThat(TestRings.primaries(fiveNodes.membership().ring(), key, REPLICA_COUNT))
                .allMatch(primary -> fiveNodes.hasRecord(primary, key));
    }

    private static NodeId n5() {
        return ScriptedCluster.id("n5");
    }

    private static NodeId lastPrimary(Ring ring, Key key) {
        return TestRings.primaries(ring, key, REPLICA_COUNT).getLast();
    }

    @Test
    void noTombstoneIsPurgedWhileAMemberHasDataToDrop() {
        cluster.advanceMillis(2_000);
        Dot dot = new Dot(new Actor(3, 1), 1);
        Siblings deleted =
                Siblings.NONE.write(CausalContext.EMPTY, new Sibling(dot, 1, Tombstone.TOMBSTONE));
        for (Key key : KEYS) {
            for (String node : new String[] {"n1", "n2", "n3"}) {
                cluster.store(node, key, deleted, REPLICA_COUNT);
            }
        }
        joinAndSwitch();
        cluster.isolate("n4");
        cluster.advanceRingChange();
        cluster.isolate("n3");
        cluster.reconnect("n4");
        runRepairRounds();
        cluster.reconnect("n3");
        runRepairRounds();
        assertThat(cluster.membership().pendingDrops()).isNotEmpty();
        assertThat(cluster.count(Event.TOMBSTONE_PURGED)).isZero();

        for (NodeId node : List.copyOf(cluster.membership().pendingDrops().keySet())) {
            cluster.confirmDropped(node.value());
        }
        runRepairRounds();

        assertThat(cluster.count(Event.TOMBSTONE_PURGED)).isPositive();
    }

    private void runRepairRounds() {
        for (int i = 0; i < 3; i++) {
            for (String node : new String[] {"n1", "n2", "n3", "n4"}) {
                cluster.node(node).repair().startRound(_ -> {});
            }
            cluster.advanceMillis(10_000);
        }
    }

    @Test
    void cancelledJoinLeavesRecordsOnTheOriginalPrimaries() {
        storeEverywhere();
        cluster.start("n4");
        cluster.join("n4");
        cluster.allowTransfers();
        cluster.advanceMillis(40);
        cluster.cancelRingChange();
        assertThat(cluster.fetchesLeft()).isZero();
        cluster.advanceMillis(30_000);
        assertThat(cluster.fetchesLeft()).isZero();
        assertKeysOnlyOnPrimaries(List.of("n1", "n2", "n3"));

        cluster.start("n5");
        cluster.join("n5");
        cluster.allowTransfers();
        cluster.advanceMillis(30_000);
        assertThat(cluster.fetchesLeft()).isZero();
        cluster.advanceRingChange();
        cluster.advanceMillis(5_000);
        cluster.cancelRingChange();
        cluster.advanceMillis(5_000);
        cluster.advanceRingChange();
        cluster.advanceMillis(60_000);

        assertThat(cluster.dropsLeft()).isZero();
        assertKeysOnlyOnPrimaries(List.of("n1", "n2", "n3"));
    }

    @Test
    void memberWhoseWeightBecomesZeroDropsAllItsRecords() {
        ScriptedCluster fiveNodes = new ScriptedCluster(5, PARTITIONS);
        for (int i = 0; i < KEYS.size(); i++) {
            for (NodeId node :
                    TestRings.primaries(
                            fiveNodes.membership().ring(), KEYS.get(i), REPLICA_COUNT)) {
                fiveNodes.store(
                        node.value(),
                        KEYS.get(i),
                        ShardFixture.siblingsWithCounter(i + 1),
                        REPLICA_COUNT);
            }
        }
        fiveNodes.beginRingChange(
                new RingChange.Reshape(
                        new Member(ScriptedCluster.id("n5"), Member.DEFAULT_ZONE, 0)));
        fiveNodes.allowTransfers();
        fiveNodes.advanceMillis(30_000);
        assertThat(fiveNodes.fetchesLeft()).isZero();
        fiveNodes.advanceRingChange();
        fiveNodes.advanceRingChange();
        fiveNodes.advanceMillis(30_000);

        assertThat(fiveNodes.dropsLeft()).isZero();
        for (Key key : KEYS) {
            assertThat(fiveNodes.readLocal("n5", key)).isEqualTo(RecordLookup.Missing.MISSING);
        }
    }
}
