package coterie.replication;

import static coterie.replication.ShardFixture.N2;
import static coterie.replication.ShardFixture.siblingsWithCounter;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.PeerReply;
import coterie.replication.repair.RepairReply;
import coterie.replication.repair.RepairRequest;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.merkle.TreeShape;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.LossMarker;
import coterie.storage.update.ExpectedVersion;
import org.junit.jupiter.api.Test;

/** Tests that a peer's comparison cannot take a damaged replica for a whole one. */
class RepairResponderTest {

    private static PeerReply listVersions(LoneShard n1, PartitionId partition) {
        TreeShape shape = new TreeShape(n1.fixture.ring().partitioner());
        int minN = n1.context.placement().sharedMinReplicaCounts(partition, N2).first();
        return n1.serve(
                new RepairRequest.LeafVersions(
                        1, n1.context.epoch(), partition, minN, shape.allLeaves(), null, 100));
    }

    private static PeerReply listWithCorruptRecord(LoneShard n1, Key key) {
        n1.store(key, siblingsWithCounter(1));
        n1.corrupt(key);
        return listVersions(n1, n1.partitionOf(key));
    }

    @Test
    void corruptRecordIsListedWithADigestThatNoRecordHas() {
        LoneShard n1 = new LoneShard(3);
        Key key = n1.keyAt(0);

        assertThat(((RepairReply.Versions) listWithCorruptRecord(n1, key)).versions())
                .containsExactly(new ExpectedVersion(key, VersionDigest.NONE));
    }

    @Test
    void partitionWithUnreportedDamageIsNotCompared() {
        LoneShard n1 = new LoneShard(3);
        PartitionId partition = n1.partitionOf(n1.keyAt(0));
        n1.mark(LossMarker.LOCAL_COPIES.in(partition));

        assertThat(((PeerReply.Refused) listVersions(n1, partition)).reason())
                .isEqualTo(PeerReply.Reason.NOT_READY);
    }
}
