package coterie.replication.membership;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.Command;
import coterie.replication.transport.message.TransferStatus;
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

    /** Four members, so many of which take part in strong keys, and a fifth that joins. */
    private static ClusterMetadata joining(int taking) {
        List<Member> members =
                IntStream.rangeClosed(1, 4).mapToObj(i -> Member.of(new NodeId("n" + i))).toList();
        ClusterMetadata founded = ClusterMetadata.initial(Ring.initial(members, 16));
        ClusterMetadata told = founded;
        for (Member member : members.subList(0, taking)) {
            told = told.apply(new Command.SetDisk(member.id(), 1)).state();
        }
        RingChange join = new RingChange.Join(Member.of(new NodeId("n5")));
        ClusterMetadata begun = told.apply(new Command.Begin(join, null)).state();
        return taking == 0 ? begun : begun.apply(new Command.SetDisk(new NodeId("n5"), 1)).state();
    }

    private static SortedMap<NodeId, TransferStatus> all(ClusterMetadata agreed, int left) {
        SortedMap<NodeId, TransferStatus> transfers = new TreeMap<>();
        Epoch epoch = agreed.membership().epoch();
        for (NodeId member : agreed.membership().states().keySet()) {
            transfers.put(member, TransferStatus.idle(epoch).plusFetches(left));
        }
        return transfers;
    }

    @Test
    void aMajorityOfEachNewListHasToKnowAll() {
        ClusterMetadata agreed = joining(4);
        SortedMap<NodeId, TransferStatus> transfers = all(agreed, 0);
        assertThat(StrongReplicaReadiness.areLearned(agreed, transfers)).isTrue();

        transfers.remove(N1);
        assertThat(StrongReplicaReadiness.areLearned(agreed, transfers)).as("but for one").isTrue();

        transfers.put(
                new NodeId("n2"), TransferStatus.idle(agreed.membership().epoch()).plusFetches(1));
        assertThat(StrongReplicaReadiness.areLearned(agreed, transfers))
                .as("but for two")
                .isFalse();
        assertThat(StrongReplicaReadiness.areLearned(agreed, all(agreed, 1))).isFalse();
    }

    @Test
    void whereNoMajorityTakesPartNobodyIsWaitedFor() {
        assertThat(StrongReplicaReadiness.areLearned(joining(0), new TreeMap<>())).isTrue();
        assertThat(StrongReplicaReadiness.areLearned(joining(1), new TreeMap<>())).isTrue();
        assertThat(StrongReplicaReadiness.areLearned(joining(2), new TreeMap<>())).isFalse();
    }

    @Test
    void whatWasToldOfAnEarlierEpochCountsForNothing() {
        ClusterMetadata agreed = joining(4);
        SortedMap<NodeId, TransferStatus> transfers = all(agreed, 0);
        transfers.replaceAll((_, _) -> TransferStatus.idle(Epoch.FIRST));

        assertThat(StrongReplicaReadiness.areLearned(agreed, transfers)).isFalse();
    }
}
