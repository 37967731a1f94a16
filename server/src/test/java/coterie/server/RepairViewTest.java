package coterie.server;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.http.admin.RepairStatus;
import coterie.node.testkit.ScriptedCluster;
import coterie.storage.StorageEngine;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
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

    @Test
    void stateIsReportedAlthoughTheWriterNeverResponds() throws Exception {
        ScriptedCluster cluster = new ScriptedCluster(3, 8);
        cluster.node("n1").repair().startRound(_ -> {});
        cluster.advanceMillis(5_000);
        RepairView view =
                new RepairView(cluster.node("n1"), List.of(cluster.engine("n1")), List.of(_ -> {}));
        CompletableFuture<RepairStatus.RepairState> state = new CompletableFuture<>();

        view.collectRepairState(state::complete);
        cluster.advanceMillis(1);

        assertThat(state.get().sessions()).isNotEmpty();
    }
}
