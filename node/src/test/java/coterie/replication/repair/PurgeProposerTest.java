package coterie.replication.repair;

import static coterie.replication.ShardFixture.siblingsWithCounter;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.testkit.TestRings;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.replication.purge.CounterCompactorTest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.version.Tombstone;
import java.util.List;
import org.junit.jupiter.api.Test;

class PurgeProposerTest {

    /** Two concurrent folds could count a total twice. */
    @Test
    void onlyTheFirstPrimaryProposesPurgesAndFolds() {
        ScriptedCluster cluster = new ScriptedCluster(3, 1);
        cluster.awaitStart();
        cluster.grantClusterTime();
        Key deleted = ShardFixture.key(0);
        List<String> nodes =
                TestRings.primaries(cluster.membership().ring(), deleted, 3).stream()
                        .map(NodeId::value)
                        .toList();
        for (String node : nodes) {
            cluster.store(node, deleted, siblingsWithCounter(1, Tombstone.TOMBSTONE), 3);
            cluster.store(node, ShardFixture.key(1), CounterCompactorTest.counterWith(20), 3);
        }

        for (int round = 0; round < 4; round++) {
            nodes.forEach(node -> cluster.node(node).repair().startRound(_ -> {}));
            cluster.advanceMillis(10_000);
        }

        assertThat(cluster.count(Event.TOMBSTONE_PURGED)).isEqualTo(3);
        assertThat(cluster.count(Event.COUNTER_TOTALS_FOLDED)).isOne();
        for (String other : nodes.subList(1, 3)) {
            assertThat(cluster.sentBy(other, RepairRequest.CollectTombstones.class)).isEmpty();
            assertThat(cluster.sentBy(other, RepairRequest.FoldTotals.class)).isEmpty();
        }
    }
}
