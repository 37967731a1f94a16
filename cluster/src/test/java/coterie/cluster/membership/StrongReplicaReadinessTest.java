package coterie.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.TransferStatus;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.testkit.TestMetadata;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StrongReplicaReadinessTest {

    private static final NodeId N1 = new NodeId("n1");

    /**
     * A cluster of four members while a fifth joins. The given number of members have registered a
     * disk for strong keys.
     */
    private static ClusterMetadata metadataDuringJoin(int registeredCount) {
        List<Member> members =
                IntStream.rangeClosed(1, 4).mapToObj(i -> Member.of(new NodeId("n" + i))).toList();
        ClusterMetadata initial = TestMetadata.of(Ring.initial(members, 16));
        ClusterMetadata withDisks = initial;
        for (Member member : members.subList(0, registeredCount)) {
            withDisks = withDisks.apply(new Command.SetDisk(member.id(), 1)).state();
        }
        RingChange join = new RingChange.Join(Member.of(new NodeId("n5")));
        ClusterMetadata withJoin = withDisks.apply(new Command.Begin(join, null)).state();
        return registeredCount == 0
                ? withJoin
                : withJoin.apply(new Command.SetDisk(new NodeId("n5"), 1)).state();
    }

    private static SortedMap<NodeId, TransferStatus> reportsOfAllMembers(
            ClusterMetadata metadata, int fetchesLeft) {
        SortedMap<NodeId, TransferStatus> transfers = new TreeMap<>();
        Epoch epoch = metadata.membership().epoch();
        for (NodeId member : metadata.membership().states().keySet()) {
            transfers.put(member, TransferStatus.idle(epoch).plusFetches(fetchesLeft));
        }
        return transfers;
    }

    @Test
    void readyOnlyWhenMajorityOfEachNewReplicaSetHasFetched() {
        ClusterMetadata metadata = metadataDuringJoin(4);
        SortedMap<NodeId, TransferStatus> transfers = reportsOfAllMembers(metadata, 0);
        assertThat(StrongReplicaReadiness.isReady(metadata, transfers)).isTrue();

        transfers.remove(N1);
        assertThat(StrongReplicaReadiness.isReady(metadata, transfers))
                .as("one member is not ready")
                .isTrue();

        transfers.put(
                new NodeId("n2"),
                TransferStatus.idle(metadata.membership().epoch()).plusFetches(1));
        assertThat(StrongReplicaReadiness.isReady(metadata, transfers))
                .as("two members are not ready")
                .isFalse();
        assertThat(StrongReplicaReadiness.isReady(metadata, reportsOfAllMembers(metadata, 1)))
                .isFalse();
    }

    @Test
    void readyWhenNoPartitionHasMajorityOfRegisteredDisks() {
        assertThat(StrongReplicaReadiness.isReady(metadataDuringJoin(0), new TreeMap<>())).isTrue();
        assertThat(StrongReplicaReadiness.isReady(metadataDuringJoin(1), new TreeMap<>())).isTrue();
        assertThat(StrongReplicaReadiness.isReady(metadataDuringJoin(2), new TreeMap<>()))
                .isFalse();
    }

    @Test
    void reportsFromEarlierEpochAreIgnored() {
        ClusterMetadata metadata = metadataDuringJoin(4);
        SortedMap<NodeId, TransferStatus> transfers = reportsOfAllMembers(metadata, 0);
        transfers.replaceAll((_, _) -> TransferStatus.idle(Epoch.FIRST));

        assertThat(StrongReplicaReadiness.isReady(metadata, transfers)).isFalse();
    }
}
