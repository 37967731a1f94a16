package coterie.replication.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.shard.Event;
import org.junit.jupiter.api.Test;

/** A coordinator whose disk has stalled does not keep writes from the other replicas. */
class LateWriterTest {

    private static final long STALL_MILLIS = 1_000;

    private final ExpiringCluster nodes = new ExpiringCluster(ExpiryFault.NONE);

    /** The first write occupies the writer, and is acknowledged by the other replicas. */
    private void stallFirstNode() {
        Machine machine = nodes.machines.getFirst();
        for (int shard = 0; shard < machine.shards(); shard++) {
            machine.slowDown(shard, STALL_MILLIS * Scenario.MILLIS);
        }
        nodes.put(0, NamedValues.named("a", 0), null, 2);
    }

    @Test
    void aQueuedWriteIsForwardedAndStoredOnce() {
        stallFirstNode();

        nodes.put(0, NamedValues.named("b", 0), null, 2);

        assertThat(nodes.stored(0).values()).as("the disk is still stalled").isEmpty();
        assertThat(nodes.count(Event.WRITE_FORWARDED)).isOne();
        nodes.pass(4 * STALL_MILLIS);
        assertThat(nodes.get(1)).containsExactlyInAnyOrder("a", "b");
    }

    @Test
    void aWriteThatNeedsTheLocalReplicaStays() {
        stallFirstNode();

        nodes.put(0, NamedValues.named("b", 0), null, 3);

        assertThat(nodes.count(Event.WRITE_FORWARDED)).isZero();
    }
}
