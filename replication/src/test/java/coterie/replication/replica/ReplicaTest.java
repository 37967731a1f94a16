package coterie.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.message.PeerRequest;
import coterie.replication.ShardFixture;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.ShardTable;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests which hints a node accepts or rejects, both as their target and as a fallback. */
class ReplicaTest {

    private static final Epoch OTHER_EPOCH = new Epoch(99);
    private static final int TIMEOUT_MILLIS = 1_000;

    private final ShardFixture fixture = new ShardFixture(12, 32);

    @Test
    void acceptsDeliveredHintForAPartitionThatItReplicates() {
        fixture.n1()
                .shard()
                .serve(
                        ShardFixture.N2,
                        hintDelivery(keyOf(ShardFixture.N1, 2), ShardFixture.EPOCH));
        fixture.advanceMillis(100);

        assertThat(fixture.sentBy(ShardFixture.N1, WriteRequest.HintDelivered.class)).hasSize(1);
        assertThat(fixture.diskOfN1().recoverableRows(ShardTable.RECORDS)).hasSize(1);
    }

    @Test
    void rejectsDeliveredHintWhenItIsNotAmongTheFirstNReplicas() {
        fixture.n1()
                .shard()
                .serve(
                        ShardFixture.N2,
                        hintDelivery(keyOf(ShardFixture.N1, 3), ShardFixture.EPOCH));

        assertRejected(Reason.MISDIRECTED);
    }

    @Test
    void rejectsDeliveredHintForAPartitionThatItDoesNotReplicate() {
        fixture.n1()
                .shard()
                .serve(
                        ShardFixture.N2,
                        hintDelivery(keyOf(ShardFixture.N1, false), ShardFixture.EPOCH));

        assertRejected(Reason.MISDIRECTED);
    }

    @Test
    void rejectsMisdirectedDeliveryFromAnotherEpochAsEpochMismatch() {
        fixture.n1()
                .shard()
                .serve(ShardFixture.N2, hintDelivery(keyOf(ShardFixture.N1, false), OTHER_EPOCH));

        assertRejected(Reason.OTHER_EPOCH);
    }

    @Test
    void storesHintForAReplicaOfThePartition() {
        fixture.n1()
                .shard()
                .serve(
                        ShardFixture.N2,
                        fallbackWrite(keyOf(ShardFixture.N2, true), ShardFixture.N2));
        fixture.advanceMillis(100);

        assertThat(fixture.sentBy(ShardFixture.N1, PeerReply.Stored.class)).hasSize(1);
        assertThat(fixture.n1().engine().hintBacklogs()).hasSize(1);
    }

    @Test
    void rejectsHintWhoseTargetIsNotAReplica() {
        fixture.n1()
                .shard()
                .serve(
                        ShardFixture.N2,
                        fallbackWrite(keyOf(ShardFixture.N2, false), ShardFixture.N2));

        assertRejected(Reason.MISDIRECTED);
    }

    @Test
    void rejectsHintWhoseTargetIsNotAMember() {
        NodeId nonMember = new NodeId("stranger");
        fixture.n1()
                .shard()
                .serve(ShardFixture.N2, fallbackWrite(keyOf(ShardFixture.N2, true), nonMember));

        assertRejected(Reason.MISDIRECTED);
    }

    @Test
    void rejectsHintForItselfWhenItIsNotAReplica() {
        fixture.n1()
                .shard()
                .serve(
                        ShardFixture.N2,
                        fallbackWrite(keyOf(ShardFixture.N1, false), ShardFixture.N1));

        assertRejected(Reason.MISDIRECTED);
    }

    @Test
    void rejectsHintForANonReplicaFromAnotherEpochAsEpochMismatch() {
        Key key = keyOf(ShardFixture.N2, false);
        fixture.n1()
                .shard()
                .serve(
                        ShardFixture.N2,
                        new WriteRequest.Replicate(
                                1,
                                OTHER_EPOCH,
                                key,
                                new ReplicatedRecord(ShardFixture.siblingsWithCounter(1), 3),
                                ShardFixture.N2,
                                TIMEOUT_MILLIS));

        assertRejected(Reason.OTHER_EPOCH);
    }

    private void assertRejected(Reason reason) {
        fixture.advanceMillis(100);
        assertThat(fixture.sentBy(ShardFixture.N1, PeerReply.class))
                .containsExactly(new PeerReply.Refused(1, ShardFixture.EPOCH, reason));
        assertThat(fixture.count(Event.MISDIRECTED)).isEqualTo(1);
        assertThat(fixture.diskOfN1().recoverableRows(ShardTable.RECORDS)).isEmpty();
        for (ShardTable table : ShardTable.SIDE_TABLES) {
            assertThat(fixture.diskOfN1().recoverableRows(table)).as("%s", table).isEmpty();
        }
    }

    private static PeerRequest<?> hintDelivery(Key key, Epoch epoch) {
        return new WriteRequest.DeliverHint(
                1,
                epoch,
                key,
                new ReplicatedRecord(ShardFixture.siblingsWithCounter(1), 3),
                TIMEOUT_MILLIS);
    }

    private static PeerRequest<?> fallbackWrite(Key key, @Nullable NodeId hintFor) {
        return new WriteRequest.Replicate(
                1,
                ShardFixture.EPOCH,
                key,
                new ReplicatedRecord(ShardFixture.siblingsWithCounter(1), 3),
                hintFor,
                TIMEOUT_MILLIS);
    }

    /** Finds a key in whose preference list the node has this zero-based position. */
    private Key keyOf(NodeId node, int position) {
        for (int i = 0; ; i++) {
            Key key = ShardFixture.key(i);
            if (replicasOf(key).indexOf(node) == position) {
                return key;
            }
        }
    }

    private List<NodeId> replicasOf(Key key) {
        return fixture.ring()
                .preferenceList(
                        fixture.ring().partitioner().of(key), StoredRecord.MAX_REPLICA_COUNT)
                .primaries();
    }

    /** Finds a key of which the node is, or is not, a replica. */
    private Key keyOf(NodeId node, boolean isReplica) {
        for (int i = 0; ; i++) {
            Key key = ShardFixture.key(i);
            if (replicasOf(key).contains(node) == isReplica) {
                return key;
            }
        }
    }
}
