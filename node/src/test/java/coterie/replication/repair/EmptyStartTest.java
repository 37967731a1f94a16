package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.node.testkit.ScriptedCluster;
import coterie.ring.NodeId;
import coterie.storage.row.PendingRepair;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the pending repairs of a node that loses its disk while n4 joins a cluster of three. */
class EmptyStartTest {

    private final ScriptedCluster cluster = new ScriptedCluster(3, 8);

    private List<NodeId> pendingRepairPeers() {
        return cluster.engine("n1").pendingRepairs().keySet().stream()
                .map(PendingRepair::peer)
                .distinct()
                .toList();
    }

    private void cancelJoin() {
        cluster.cancelRingChange();
        for (NodeId node : List.copyOf(cluster.membership().pendingDrops().keySet())) {
            cluster.confirmDropped(node.value());
        }
        cluster.advanceMillis(30_000);
    }

    @Test
    void pendingRepairWithAJoinerIsClearedWhenItsJoinIsCancelled() {
        cluster.start("n4");
        cluster.join("n4");
        cluster.crash("n1");
        cluster.wipe("n1");
        cluster.start("n1");
        cluster.advanceMillis(30_000);
        assertThat(pendingRepairPeers())
                .as("n4 may receive writes that n1 has lost")
                .contains(ScriptedCluster.id("n4"));
        assertThat(cluster.node("n1").isVerified()).isFalse();

        cluster.crash("n4");
        cancelJoin();

        assertThat(pendingRepairPeers()).isEmpty();
        assertThat(cluster.node("n1").isVerified()).isTrue();
    }

    @Test
    void pendingRepairRecordedDuringTheCancellationIsCleared() {
        cluster.start("n4");
        cluster.join("n4");
        cluster.crash("n1");
        cluster.wipe("n1");
        cluster.start("n1");

        cancelJoin();

        assertThat(pendingRepairPeers()).isEmpty();
        assertThat(cluster.node("n1").isVerified()).isTrue();
    }
}
