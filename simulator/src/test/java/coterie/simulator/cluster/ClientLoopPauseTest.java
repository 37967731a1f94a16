package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.testkit.FakeEnvironment;
import org.junit.jupiter.api.Test;

class ClientLoopPauseTest {

    @Test
    void aPauseOfALoopWithoutAShardMakesWaitingRequestsSuspect() {
        FourNodeCluster cluster = new FourNodeCluster(ExpiryFault.NONE);
        FakeEnvironment loop =
                new FakeEnvironment(cluster.simulation.scheduler().time()) {
                    @Override
                    public long nanos() {
                        return cluster.machines
                                .getFirst()
                                .process()
                                .shardDependencies()
                                .getFirst()
                                .environment()
                                .nanos();
                    }
                };
        cluster.node(0).detectPausesOf(loop, loop);
        cluster.advanceMillis(3_000);
        assertThat(cluster.node(0).mayHaveBacklog()).isFalse();

        loop.pause(2_000 * Scenario.MILLIS);
        cluster.advanceMillis(2_000);

        assertThat(cluster.node(0).mayHaveBacklog()).isTrue();
    }
}
