package coterie.node;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.settings.RingSettings;
import coterie.node.testkit.ScriptedCluster;
import coterie.storage.testkit.VirtualTime;
import org.junit.jupiter.api.Test;

class NodeLeaseTest {

    private final ScriptedCluster cluster = new ScriptedCluster(3, 4);

    private boolean mayServeStrict(String name) {
        return cluster.node(name).mayServeStrict(cluster.nanos());
    }

    @Test
    void isolatedNodeLosesItsLeaseUntilItReconnects() {
        cluster.awaitStart();
        cluster.isolate("n1");
        assertThat(mayServeStrict("n1")).isTrue();

        cluster.advanceMillis(RingSettings.DEFAULT.leaseNanos() / VirtualTime.MILLI);

        assertThat(mayServeStrict("n1")).isFalse();
        assertThat(mayServeStrict("n2")).isTrue();

        cluster.reconnect("n1");
        cluster.advanceMillis(2_000);

        assertThat(mayServeStrict("n1")).isTrue();
    }
}
