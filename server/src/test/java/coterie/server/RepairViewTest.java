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
    void aShardThatHasStoppedHasNoTrustedTreeAndEndsNoNode() {
        ScriptedCluster troupe = new ScriptedCluster(3, 8);
        troupe.pass(50);
        StorageEngine engine = troupe.engine("n1");
        engine.close(() -> {});
        List<RepairStatus.Comparisons> heard = new ArrayList<>();

        new RepairView(troupe.node("n1"), List.of(engine), List.of(Runnable::run))
                .comparisons(heard::add);
        troupe.pass(50);

        assertThat(heard).extracting(RepairStatus.Comparisons::untrustedTrees).containsExactly(8);
    }
}
