package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.message.Gossip;
import coterie.cluster.message.RepairRequest;
import coterie.node.ShardFixture;
import coterie.replication.hint.HintAges;
import coterie.replication.purge.TombstoneCollector;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.core.Engine;
import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import coterie.storage.version.Tombstone;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests how a node reports the age of its oldest hint, and how that age delays tombstone purging.
 */
class OldestHintTest {

    private static final Slot HINT = new Slot.Hint(new NodeId("n3"), ShardFixture.key(0));

    private final ShardFixture fixture = new ShardFixture(3, 8);

    private long pingForHintAge() {
        int pongsBefore = fixture.sentBy(ShardFixture.N1, Gossip.Pong.class).size();
        fixture.n1()
                .node()
                .peerListener()
                .onMessage(
                        ShardFixture.N2,
                        new Gossip.Ping(pongsBefore, ShardFixture.EPOCH, List.of()));
        fixture.advanceMillis(1);
        List<Gossip.Pong> pongs = fixture.sentBy(ShardFixture.N1, Gossip.Pong.class);
        assertThat(pongs).hasSize(pongsBefore + 1);
        return pongs.getLast().oldestHintMillis();
    }

    private void storeHint() {
        fixture.n1()
                .engine()
                .update(
                        HINT,
                        new StoreHint(
                                new ReplicatedRecord(ShardFixture.siblingsWithCounter(1), 3), true),
                        _ -> {});
        fixture.advanceMillis(100);
    }

    @Test
    void nodeWithoutHintsReportsNone() {
        assertThat(pingForHintAge()).isEqualTo(Gossip.Pong.NO_HINT);
    }

    @Test
    void corruptShardMayHaveHintsThatItsSalvageBringsBack() {
        fixture.diskOfN1().loseRow(ShardTable.RECORDS, new byte[0]);
        ((Engine) fixture.n1().engine()).stopAsCorrupt(new CorruptShardException("it is damaged"));

        assertThat(pingForHintAge()).isEqualTo(HintAges.UNKNOWN);
    }

    @Test
    void nodeReportsTheAgeOfItsOldestHint() {
        pingForHintAge();
        storeHint();
        fixture.advanceMillis(9_900);

        assertThat(pingForHintAge()).isBetween(9_990L, 10_010L + HintAges.TOLERANCE_MILLIS);
        fixture.advanceMillis(10_000);
        assertThat(pingForHintAge()).isBetween(19_990L, 20_010L + HintAges.TOLERANCE_MILLIS);
    }

    @Test
    void hintFromBeforeARestartHasUnknownAge() {
        pingForHintAge();
        storeHint();
        fixture.restartN1();

        assertThat(pingForHintAge()).isEqualTo(HintAges.UNKNOWN);
    }

    @Test
    void tombstoneIsPurgedOnlyWhenNoMemberHasAnOlderHint() {
        ShardFixture cluster = clusterWithVerifiedTombstone();
        TombstoneCollector collector = cluster.n1().shard().tombstoneCollector();

        // n2 keeps reporting a hint that is older than the repair session.
        for (int second = 0; second < 120; second++) {
            long ageMillis = cluster.nowNanos() / 1_000_000;
            reportHintAges(cluster, ageMillis);
            cluster.advanceMillis(1_000);
        }
        assertThat(cluster.diskOfN1().recoverableRows(ShardTable.RECORDS)).hasSize(1);
        for (int second = 0; second < 120; second++) {
            reportHintAges(cluster, HintAges.UNKNOWN);
            cluster.advanceMillis(1_000);
        }
        assertThat(cluster.diskOfN1().recoverableRows(ShardTable.RECORDS)).hasSize(1);

        for (int second = 0; second < 120; second++) {
            reportHintAges(cluster, HintAges.UNKNOWN - 1);
            cluster.advanceMillis(1_000);
        }
        assertThat(cluster.diskOfN1().recoverableRows(ShardTable.RECORDS))
                .as("after an implausibly large age")
                .hasSize(1);

        reportHintAges(cluster, HintAges.NO_HINTS);
        collector.onOldestHintReported(ShardFixture.N2, cluster.nowNanos(), HintAges.NO_HINTS);
        cluster.advanceMillis(10_000);
        assertThat(cluster.diskOfN1().recoverableRows(ShardTable.RECORDS)).isEmpty();
        assertThat(cluster.count(Event.TOMBSTONE_PURGED)).isEqualTo(2);
    }

    @Test
    void proposerKeepsATombstoneThatAnotherReplicaCannotPurge() {
        int proposals = 0;
        for (NodeId informed : List.of(ShardFixture.N1, ShardFixture.N2)) {
            ShardFixture cluster = clusterWithVerifiedTombstone();
            // Only this node learns that no member has hints.
            TombstoneCollector collector =
                    (informed.equals(ShardFixture.N1) ? cluster.n1() : cluster.n2())
                            .shard()
                            .tombstoneCollector();
            for (int second = 0; second < 120; second++) {
                for (NodeId member : List.of(ShardFixture.N1, ShardFixture.N2)) {
                    collector.onOldestHintReported(member, cluster.nowNanos(), HintAges.NO_HINTS);
                }
                cluster.advanceMillis(1_000);
            }

            assertThat(cluster.count(Event.TOMBSTONE_PURGED)).isZero();
            proposals += cluster.sentBy(informed, RepairRequest.CollectTombstones.class).size();
        }
        assertThat(proposals).isPositive();
    }

    private static void reportHintAges(ShardFixture cluster, long secondNodeAgeMillis) {
        for (ShardFixture.FixtureNode node : List.of(cluster.n1(), cluster.n2())) {
            TombstoneCollector collector = node.shard().tombstoneCollector();
            collector.onOldestHintReported(ShardFixture.N1, cluster.nowNanos(), HintAges.NO_HINTS);
            collector.onOldestHintReported(
                    ShardFixture.N2, cluster.nowNanos(), secondNodeAgeMillis);
        }
    }

    /**
     * Returns two nodes that hold the same tombstone, have completed anti-entropy repair, and have
     * started their collectors.
     */
    private static ShardFixture clusterWithVerifiedTombstone() {
        ShardFixture cluster = new ShardFixture(2, 8);
        Key key = ShardFixture.key(0);
        for (ShardFixture.FixtureNode node : List.of(cluster.n1(), cluster.n2())) {
            cluster.store(node, key, ShardFixture.siblingsWithCounter(1, Tombstone.TOMBSTONE));
        }
        for (ShardFixture.FixtureNode node : List.of(cluster.n1(), cluster.n2())) {
            node.shard().antiEntropy().startRound(1);
            cluster.advanceMillis(1_000);
            node.shard().tombstoneCollector().start();
        }
        assertThat(cluster.count(Event.REPAIR_SESSION_VERIFIED)).isEqualTo(16);
        return cluster;
    }
}
