package coterie.server;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.http.admin.RepairStatus;
import coterie.replication.testkit.ScriptedCluster;
import coterie.storage.StorageEngine;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RepairViewTest {

    @Test
    void stoppedShardReportsUntrustedTreesWithoutCrashingNode() {
        ScriptedCluster cluster = new ScriptedCluster(3, 8);
        cluster.advanceMillis(50);
        StorageEngine engine = cluster.engine("n1");
        engine.close(() -> {});
        List<RepairStatus.RepairState> results = new ArrayList<>();

        new RepairView(cluster.node("n1"), List.of(engine), List.of(Runnable::run))
                .collectRepairState(results::add);
        cluster.advanceMillis(50);

        assertThat(results).extracting(RepairStatus.RepairState::untrustedTrees).containsExactly(8);
    }
}
