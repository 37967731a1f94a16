package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.transport.message.WriteRequest;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Writes to a key with siblings send and log only the new value. */
class DeltaWriteTest {

    private final ExpiringCluster nodes = new ExpiringCluster(ExpiryFault.NONE);
    private final List<Class<?>> sent = new ArrayList<>();

    private void write(int node, String name, int w) {
        sent.clear();
        nodes.put(node, NamedValues.named(name, 1_000), null, w);
        nodes.pass(100);
    }

    private void recordWrites() {
        nodes.interceptor.loses =
                (_, message) -> {
                    if (message instanceof WriteRequest) {
                        sent.add(message.getClass());
                    }
                    return false;
                };
    }

    @Test
    void replicasThatHaveTheOlderValuesAreNotSentThem() {
        recordWrites();
        write(0, "a", 3);
        write(1, "b", 3);
        assertThat(sent)
                .containsExactly(
                        WriteRequest.ReplicateDelta.class, WriteRequest.ReplicateDelta.class);
        write(2, "c", 3);

        Siblings before = nodes.stored(0);
        nodes.restart(0);

        assertThat(List.of(nodes.stored(0), nodes.stored(1), nodes.stored(2))).containsOnly(before);
        assertThat(nodes.get(0)).containsExactlyInAnyOrder("a", "b", "c");
    }

    @Test
    void aReplicaThatLacksAValueIsSentTheRecordAndCountsForTheQuorum() {
        nodes.missWrites(2);
        write(0, "a", 2);
        recordWrites();
        write(0, "b", 3);

        assertThat(sent)
                .containsExactly(
                        WriteRequest.ReplicateDelta.class,
                        WriteRequest.ReplicateDelta.class,
                        WriteRequest.Replicate.class);
        assertThat(nodes.stored(2)).isEqualTo(nodes.stored(0));
        assertThat(nodes.stored(2).sizeBytes()).isEqualTo(2_000);
    }
}
