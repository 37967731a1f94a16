package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Replicas;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.row.StoredRecord;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class CommonRecordsTest {

    private static final PartitionId PARTITION = PartitionId.of(3);
    private static final NodeId NON_REPLICA = new NodeId("stranger");

    private static final Gen<List<NodeId>> REPLICAS =
            Gen.ints(2, StoredRecord.MAX_REPLICA_COUNT)
                    .map(count ->
                            IntStream.range(0, count)
                                    .mapToObj(number -> new NodeId("n" + number))
                                    .toList());

    @Test
    void selectsExactlyTheRecordsThatBothReplicasMustHold() {
        Property.forAll(
                500,
                REPLICAS.flatMap(replicas ->
                        Gen.ints(0, replicas.size() - 1)
                                .flatMap(selfIndex ->
                                        Gen.ints(0, replicas.size() - 1)
                                                .map(peerIndex ->
                                                        new ReplicaPair(
                                                                replicas, selfIndex, peerIndex)))),
                pair -> {
                    CommonRecords common = pair.common();
                    if (pair.selfIndex() == pair.peerIndex()) {
                        assertThat(common).isNull();
                        return;
                    }
                    for (int replicaCount = 1;
                            replicaCount <= StoredRecord.MAX_REPLICA_COUNT;
                            replicaCount++) {
                        boolean isOnBoth =
                                pair.selfIndex() < replicaCount && pair.peerIndex() < replicaCount;
                        assertThat(replicaCount >= Objects.requireNonNull(common).minReplicaCount())
                                .isEqualTo(isOnBoth);
                    }
                });
    }

    @Test
    void nonReplicaSharesNoRecords() {
        List<NodeId> replicas = List.of(new NodeId("n0"), new NodeId("n1"));

        assertThat(
                        CommonRecords.of(
                                PARTITION, Replicas.of(replicas), replicas.getFirst(), NON_REPLICA))
                .isNull();
        assertThat(
                        CommonRecords.of(
                                PARTITION, Replicas.of(replicas), NON_REPLICA, replicas.getFirst()))
                .isNull();
    }

    /** Two positions in a preference list. */
    private record ReplicaPair(List<NodeId> replicas, int selfIndex, int peerIndex) {

        @Nullable CommonRecords common() {
            return CommonRecords.of(
                    PARTITION,
                    Replicas.of(replicas),
                    replicas.get(selfIndex),
                    replicas.get(peerIndex));
        }
    }
}
