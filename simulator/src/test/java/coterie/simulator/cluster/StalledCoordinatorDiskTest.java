package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.simulator.check.NamedValues;
import coterie.storage.version.Content;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that a coordinator with a stalled disk does not delay writes that the other replicas could
 * serve.
 */
class StalledCoordinatorDiskTest {

    private static final long STALL_MILLIS = 1_000;

    private final FourNodeCluster cluster = new FourNodeCluster(ExpiryFault.NONE);

    /**
     * The first write blocks the storage writer thread, and is acknowledged by the other replicas.
     */
    private void stallFirstNode() {
        stallFirstNode(2);
    }

    private void stallFirstNode(int w) {
        Machine machine = cluster.machines.getFirst();
        for (int shard = 0; shard < machine.shardCount(); shard++) {
            machine.slowDownDisk(shard, STALL_MILLIS * Scenario.MILLIS);
        }
        cluster.put(0, NamedValues.create("a", 0), null, w);
    }

    @Test
    void aQueuedWriteIsForwardedAndStoredOnce() {
        stallFirstNode();

        cluster.put(0, NamedValues.create("b", 0), null, 2);

        assertThat(cluster.storedSiblings(0).values()).as("the disk is still stalled").isEmpty();
        assertThat(cluster.eventCount(Event.WRITE_FORWARDED)).isOne();
        cluster.advanceMillis(4 * STALL_MILLIS);
        assertThat(cluster.get(1)).containsExactlyInAnyOrder("a", "b");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void writeIsNotForwardedToPeerWhoseDiskHangs(int peer) {
        Machine hanging = cluster.machines.get(peer);
        for (int shard = 0; shard < hanging.shardCount(); shard++) {
            hanging.slowDownDisk(shard, 60 * STALL_MILLIS * Scenario.MILLIS);
        }
        cluster.put(0, NamedValues.create("before", 0), null, 2);
        stallFirstNode(1);

        cluster.put(0, NamedValues.create("b", 0), null, 2);

        assertThat(cluster.eventCount(Event.WRITE_FORWARDED)).isOne();
    }

    @Test
    void aWriteThatTheOtherReplicasRejectWaitsForTheLocalWriter() {
        stallFirstNode();
        for (Machine machine : cluster.machines.subList(1, 3)) {
            for (int shard = 0; shard < machine.shardCount(); shard++) {
                machine.fillDisk(shard, true);
            }
        }

        byte[] incompressible = new byte[100_000];
        new SplittableRandom(1).nextBytes(incompressible);
        cluster.put(0, new Content("a/b", incompressible), null, 1);

        assertThat(cluster.eventCount(Event.WRITE_FORWARDED)).isEqualTo(2);
        assertThat(cluster.storedSiblings(0).values()).hasSize(2);
    }

    @Test
    void writeThatNeedsTheLocalReplicaIsNotForwarded() {
        stallFirstNode();

        cluster.put(0, NamedValues.create("b", 0), null, 3);

        assertThat(cluster.eventCount(Event.WRITE_FORWARDED)).isZero();
    }
}
