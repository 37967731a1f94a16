package coterie.node;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.node.status.NodeSnapshot;
import coterie.node.testkit.ScriptedCluster;
import coterie.ring.PartitionId;
import coterie.storage.StorageStatistics;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class NodeRepairTest {

    private final ScriptedCluster cluster = new ScriptedCluster(3, 8);

    private NodeSnapshot snapshot() {
        List<NodeSnapshot> snapshots = new ArrayList<>();
        cluster.node("n1").repair().snapshot(snapshots::add);
        cluster.advanceMillis(1);
        assertThat(snapshots).hasSize(1);
        return snapshots.getFirst();
    }

    private List<Boolean> checkTrees() {
        List<Boolean> results = new ArrayList<>();
        cluster.node("n1").repair().checkTrees(PartitionId.of(0), results::add);
        cluster.advanceMillis(50);
        return results;
    }

    @Test
    void snapshotShowsARoundOfRepair() {
        cluster.node("n1").repair().startRound(_ -> {});
        cluster.advanceMillis(5_000);

        NodeSnapshot status = snapshot();

        assertThat(status.sessions()).hasSize(8 * 2);
        assertThat(status.verification().completeAtMillis()).isBetween(1L, status.wallMillis());
        assertThat(checkTrees()).containsExactly(true);
    }

    @Test
    void stoppedShardIsReportedWithUntrustedTrees() {
        cluster.advanceMillis(50);
        cluster.engine("n1").close(() -> {});

        assertThat(checkTrees()).containsExactly(false);
        assertThat(snapshot().sum(StorageStatistics::keys)).isZero();
    }
}
