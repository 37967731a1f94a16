package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.testkit.ScriptedCluster;
import coterie.ring.NodeId;
import coterie.storage.PendingRepair;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What a node owes that lost its disk in a cluster of three, while n4 joins. */
class EmptyStartTest {

    private final ScriptedCluster troupe = new ScriptedCluster(3, 8);

    private List<NodeId> owedTo() {
        return troupe.engine("n1").owed().keySet().stream()
                .map(PendingRepair::peer)
                .distinct()
                .toList();
    }

    private void cancel() {
        troupe.cancel();
        for (NodeId node : List.copyOf(troupe.membership().dropping().keySet())) {
            troupe.dropped(node.value());
        }
        troupe.pass(30_000);
    }

    @Test
    void nothingIsOwedToANodeWhoseJoiningWasCancelled() {
        troupe.start("n4");
        troupe.join("n4");
        troupe.crash("n1");
        troupe.wipe("n1");
        troupe.start("n1");
        troupe.pass(30_000);
        assertThat(owedTo())
                .as("it may come to hold what n1 has lost")
                .contains(ScriptedCluster.id("n4"));
        assertThat(troupe.node("n1").isVerified()).isFalse();

        troupe.crash("n4");
        cancel();

        assertThat(owedTo()).isEmpty();
        assertThat(troupe.node("n1").isVerified()).isTrue();
    }

    @Test
    void norWhereItWasNotedWhileThatWasCancelled() {
        troupe.start("n4");
        troupe.join("n4");
        troupe.crash("n1");
        troupe.wipe("n1");
        troupe.start("n1");

        cancel();

        assertThat(owedTo()).isEmpty();
        assertThat(troupe.node("n1").isVerified()).isTrue();
    }
}
