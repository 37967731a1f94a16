package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.replica.WriteRequest;
import coterie.simulator.check.NamedValues;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Writes to a key with siblings send and log only the new value. */
class DeltaWriteTest {

    private final FourNodeCluster cluster = new FourNodeCluster(ExpiryFault.NONE);
    private final List<Class<?>> sentMessageTypes = new ArrayList<>();

    private void write(int node, String name, int w) {
        sentMessageTypes.clear();
        cluster.put(node, NamedValues.create(name, 1_000), null, w);
        cluster.advanceMillis(100);
    }

    private void recordWrites() {
        cluster.interceptor.dropFilter =
                (_, message) -> {
                    if (message instanceof WriteRequest) {
                        sentMessageTypes.add(message.getClass());
                    }
                    return false;
                };
    }

    @Test
    void upToDateReplicasReceiveOnlyTheNewValue() {
        recordWrites();
        write(0, "a", 3);
        write(1, "b", 3);
        assertThat(sentMessageTypes)
                .containsExactly(
                        WriteRequest.ReplicateDelta.class, WriteRequest.ReplicateDelta.class);
        write(2, "c", 3);

        Siblings before = cluster.storedSiblings(0);
        cluster.restart(0);

        assertThat(
                        List.of(
                                cluster.storedSiblings(0),
                                cluster.storedSiblings(1),
                                cluster.storedSiblings(2)))
                .containsOnly(before);
        assertThat(cluster.get(0)).containsExactlyInAnyOrder("a", "b", "c");
    }

    @Test
    void staleReplicaReceivesFullRecordAndCountsTowardsQuorum() {
        cluster.dropWritesTo(2);
        write(0, "a", 2);
        recordWrites();
        write(0, "b", 3);

        assertThat(sentMessageTypes)
                .containsExactly(
                        WriteRequest.ReplicateDelta.class,
                        WriteRequest.ReplicateDelta.class,
                        WriteRequest.Replicate.class);
        assertThat(cluster.storedSiblings(2)).isEqualTo(cluster.storedSiblings(0));
        assertThat(cluster.storedSiblings(2).sizeBytes()).isEqualTo(2_000);
    }
}
