package coterie.cluster.shard;

import static coterie.replication.ShardFixture.N2;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.node.testkit.ScriptedCluster;
import coterie.replication.LoneShard;
import coterie.replication.replica.ReadReply;
import coterie.replication.replica.ReplicaRead;
import coterie.replication.rollback.RollbackMessage;
import coterie.ring.Key;
import coterie.storage.PendingRepairChange;
import coterie.storage.row.LossMarker;
import coterie.storage.row.PendingRepair;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which pending comparisons keep a shard's replies from counting for strict reads. */
class ReplicaTrustTest {

    private final LoneShard n1 = new LoneShard(5);
    private final Key key = n1.keyAt(0);
    private final ReplicaTrust trust = n1.context.trust();

    private boolean counts(Key read, int n, int r) {
        return trust.evidenceFor(n1.partitionOf(read), read.bucket(), n, r).countsForStrictRead();
    }

    private PendingRepair comparisonWith(int position) {
        return new PendingRepair(
                n1.partitionOf(key),
                n1.replicas(key).get(position),
                PendingRepair.Reason.POSSIBLE_DATA_LOSS);
    }

    @ParameterizedTest
    @CsvSource({
        "2, 3, 1, false",
        "2, 1, 1, false",
        "3, 4, 1, false",
        "3, 3, 2, true",
        "3, 3, 3, false",
        "4, 3, 3, true"
    })
    void uncomparedPeerMattersIfItMayShareAWriteThatTheReadMustSee(
            int position, int n, int r, boolean counts) {
        n1.mark(comparisonWith(position));

        assertThat(counts(key, n, r)).isEqualTo(counts);
    }

    @Test
    void rollbackMattersBeforeItsComparisonsAreRecorded() {
        n1.change(new PendingRepairChange.RecordRollback());

        assertThat(counts(key, 3, 2)).isFalse();
    }

    @Test
    void comparisonWithAnUnknownPeerStaysUntilThoseWithAllReplicasAreDurable() {
        n1.mark(PendingRepair.withUnknownPeer(n1.partitionOf(key)));
        assertThat(counts(key, 3, 2)).isFalse();
        assertThat(counts(n1.keyAt(1), 3, 2)).isTrue();

        n1.failNextCommit();
        trust.review(() -> {});
        n1.settle();
        assertThat(n1.pendingRepairs())
                .contains(PendingRepair.withUnknownPeer(n1.partitionOf(key)));

        trust.review(() -> {});
        n1.settle();
        assertThat(n1.pendingRepairs())
                .hasSameElementsAs(Stream.of(1, 2, 3, 4).map(this::comparisonWith).toList());
    }

    @Test
    void ringChangeOutdatesTheFinishedComparisonsOfAnUnverifiedPartition() {
        n1.mark(comparisonWith(4));
        n1.failNextCommit();
        trust.onRingChanged();
        n1.settle();
        n1.clear(comparisonWith(4));
        assertThat(counts(key, 3, 2)).isFalse();

        trust.review(() -> {});
        n1.settle();
        assertThat(n1.pendingRepairs()).hasSize(4);
    }

    @Test
    void reschedulingClearsNeitherLossMarkersNorOtherPartitions() {
        PendingRepair marker = LossMarker.ALL_COPIES.in(n1.partitionOf(key));
        n1.mark(marker);
        trust.onRingChanged();
        assertThat(counts(key, 3, 2)).isTrue();

        n1.mark(comparisonWith(1));
        trust.onRingChanged();
        PendingRepair other = PendingRepair.withUnknownPeer(n1.partitionOf(n1.keyAt(1)));
        n1.mark(other);
        assertThat(n1.pendingRepairs()).contains(marker, other, comparisonWith(2));
    }

    @Test
    void reschedulingForAnOlderEpochDoesNotComplete() {
        PendingRepair unknown = PendingRepair.withUnknownPeer(n1.partitionOf(key));
        n1.mark(unknown);
        trust.review(() -> {});
        n1.beginJoin();
        n1.settle();

        assertThat(n1.pendingRepairs()).contains(unknown);
    }

    @Test
    void restartedNodeDoesNotCountBeforeItsRollbackCheck() {
        ScriptedCluster cluster = new ScriptedCluster(3, 4);
        cluster.advanceMillis(1_000);
        cluster.stop("n1");
        // Only n2 responds. Before that, n1 would not reply to it at all.
        cluster.setMessageFilter(
                (to, message) -> !(message instanceof RollbackMessage && to.value().equals("n3")));
        cluster.start("n1");
        cluster.node("n1")
                .peerListener()
                .onMessage(
                        N2,
                        ReplicaRead.requiringFullVerification(
                                1, cluster.membership().epoch(), key));
        cluster.advanceMillis(10);

        assertThat(cluster.engine("n1").pendingRepairs()).isEmpty();
        assertThat(cluster.sentBy("n1", ReadReply.class).getLast().verified()).isFalse();
    }
}
