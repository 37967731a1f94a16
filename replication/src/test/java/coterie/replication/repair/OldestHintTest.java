package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.replication.ShardFixture;
import coterie.replication.hint.HintAges;
import coterie.replication.purge.TombstoneCollector;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.scan.ShardTable;
import coterie.storage.version.Tombstone;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how the age of the oldest hint delays tombstone purging. */
class OldestHintTest {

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
