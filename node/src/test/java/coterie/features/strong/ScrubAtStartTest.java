package coterie.features.strong;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.node.testkit.ScriptedCluster;
import coterie.replication.repair.ScrubStatus;
import org.junit.jupiter.api.Test;

class ScrubAtStartTest {

    private final ScriptedCluster cluster = StrongScriptedCluster.bootstrap(3);

    private ScrubStatus status() {
        return cluster.node("n3").repair().scrubStatus();
    }

    @Test
    void strongKeyThatBecameCorruptWhileItsNodeWasStoppedIsFoundAtOnce() {
        StrongScriptedCluster.putOrDelete(cluster, "n1", "k", "v");
        cluster.advanceMillis(90_000);
        cluster.stop("n3");
        cluster.corrupt("n3", StrongScriptedCluster.key("k"));

        cluster.start("n3");
        cluster.advanceMillis(100);

        assertThat(status().corrupt()).isOne();
        assertThat(status().unrepaired()).isOne();
        assertThat(status().passes()).as("the other tables wait").isZero();
    }
}
