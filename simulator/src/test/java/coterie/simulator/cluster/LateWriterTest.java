package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.shard.Event;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A coordinator whose disk has stalled does not keep writes from the other replicas. */
class LateWriterTest {

    private static final long STALL_MILLIS = 1_000;

    private final ExpiringCluster nodes = new ExpiringCluster(ExpiryFault.NONE);

    /** The first write occupies the writer, and is acknowledged by the other replicas. */
    private void stallFirstNode() {
        stallFirstNode(2);
    }

    private void stallFirstNode(int w) {
        Machine machine = nodes.machines.getFirst();
        for (int shard = 0; shard < machine.shards(); shard++) {
            machine.slowDown(shard, STALL_MILLIS * Scenario.MILLIS);
        }
        nodes.put(0, NamedValues.named("a", 0), null, w);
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

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aPeerWhoseDiskHangsIsNotChosen(int peer) {
        Machine hanging = nodes.machines.get(peer);
        for (int shard = 0; shard < hanging.shards(); shard++) {
            hanging.slowDown(shard, 60 * STALL_MILLIS * Scenario.MILLIS);
        }
        nodes.put(0, NamedValues.named("before", 0), null, 2);
        stallFirstNode(1);

        nodes.put(0, NamedValues.named("b", 0), null, 2);

        assertThat(nodes.count(Event.WRITE_FORWARDED)).isOne();
    }

    @Test
    void aWriteThatTheOtherReplicaRejectsWaitsForTheLocalWriter() {
        stallFirstNode();
        for (Machine full : nodes.machines.subList(1, 3)) {
            for (int shard = 0; shard < full.shards(); shard++) {
                full.fill(shard, true);
            }
        }

        nodes.put(0, NamedValues.named("b", 100_000), null, 1);

        assertThat(nodes.count(Event.WRITE_FORWARDED)).isOne();
        assertThat(nodes.stored(0).values()).hasSize(2);
    }

    @Test
    void aWriteThatNeedsTheLocalReplicaStays() {
        stallFirstNode();

        nodes.put(0, NamedValues.named("b", 0), null, 3);

        assertThat(nodes.count(Event.WRITE_FORWARDED)).isZero();
    }
}
