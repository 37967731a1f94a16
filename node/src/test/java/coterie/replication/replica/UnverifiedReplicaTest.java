package coterie.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.PeerReply;
import coterie.features.scan.KeyListings;
import coterie.features.scan.ListPartitions;
import coterie.features.scan.PartitionPage;
import coterie.replication.LoneShard;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.row.PendingRepair;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UnverifiedReplicaTest {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void listingSaysThatARefillingReplicaMayLackKeys(boolean isRefilling) {
        LoneShard n1 = new LoneShard(3);
        Key key = n1.keyAt(0);
        PartitionId partition = n1.partitionOf(key);
        if (isRefilling) {
            n1.mark(
                    new PendingRepair(
                            partition,
                            n1.replicas(key).get(1),
                            PendingRepair.Reason.POSSIBLE_DATA_LOSS));
        }

        List<PeerReply> replies = new ArrayList<>();
        new KeyListings(
                        n1.context,
                        new ListPartitions(
                                2,
                                n1.context.epoch(),
                                false,
                                key.bucket(),
                                new byte[0],
                                9,
                                List.of(new ListPartitions.Start(partition, null))),
                        1)
                .serve(replies::add);
        n1.settle();

        assertThat(((ListPartitions.Pages) replies.getFirst()).pages())
                .extracting(PartitionPage::isVerified)
                .containsExactly(!isRefilling);
    }
}
