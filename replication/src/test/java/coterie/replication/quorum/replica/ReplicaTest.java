package coterie.replication.quorum.replica;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.ShardFixture;
import coterie.replication.shard.Event;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerReply.Reason;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.WriteRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.SharedRecord;
import coterie.storage.StoredRecord;
import coterie.storage.table.ShardTable;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What a replica takes of what others bring it or leave with it, and what it rejects. */
class ReplicaTest {

    private static final Epoch OTHER_EPOCH = new Epoch(99);
    private static final int TIMEOUT_MILLIS = 1_000;

    private final ShardFixture stage = new ShardFixture(12, 32);

    @Test
    void takesAHintOfAPartitionThatItHolds() {
        stage.one()
                .shard()
                .serve(ShardFixture.TWO, delivery(keyOf(ShardFixture.ONE, 2), ShardFixture.EPOCH));
        stage.pass(100);

        assertThat(stage.said(ShardFixture.ONE, PeerReply.Delivered.class)).hasSize(1);
        assertThat(stage.diskOfOne().found(ShardTable.RECORDS)).hasSize(1);
    }

    @Test
    void rejectsAHintOfFewerCopiesThanItsPlaceInTheListIsFor() {
        stage.one()
                .shard()
                .serve(ShardFixture.TWO, delivery(keyOf(ShardFixture.ONE, 3), ShardFixture.EPOCH));

        assertRejected(Reason.MISDIRECTED);
    }

    @Test
    void rejectsAHintOfAPartitionThatItDoesNotHold() {
        stage.one()
                .shard()
                .serve(
                        ShardFixture.TWO,
                        delivery(keyOf(ShardFixture.ONE, false), ShardFixture.EPOCH));

        assertRejected(Reason.MISDIRECTED);
    }

    @Test
    void saysThatTheRingMayBeToBlameWhereAHintOfANeighbouringEpochIsNotForIt() {
        stage.one()
                .shard()
                .serve(ShardFixture.TWO, delivery(keyOf(ShardFixture.ONE, false), OTHER_EPOCH));

        assertRejected(Reason.OTHER_EPOCH);
    }

    @Test
    void keepsAHintForAReplicaOfThePartition() {
        stage.one()
                .shard()
                .serve(ShardFixture.TWO, write(keyOf(ShardFixture.TWO, true), ShardFixture.TWO));
        stage.pass(100);

        assertThat(stage.said(ShardFixture.ONE, PeerReply.Stored.class)).hasSize(1);
        assertThat(stage.one().engine().hintCounts()).hasSize(1);
    }

    @Test
    void keepsNoHintForANodeThatDoesNotHoldThePartition() {
        stage.one()
                .shard()
                .serve(ShardFixture.TWO, write(keyOf(ShardFixture.TWO, false), ShardFixture.TWO));

        assertRejected(Reason.MISDIRECTED);
    }

    @Test
    void keepsNoHintForANodeThatIsNoMember() {
        NodeId stranger = new NodeId("stranger");
        stage.one().shard().serve(ShardFixture.TWO, write(keyOf(ShardFixture.TWO, true), stranger));

        assertRejected(Reason.MISDIRECTED);
    }

    @Test
    void takesNoHintForItselfOfAPartitionThatItDoesNotHold() {
        stage.one()
                .shard()
                .serve(ShardFixture.TWO, write(keyOf(ShardFixture.ONE, false), ShardFixture.ONE));

        assertRejected(Reason.MISDIRECTED);
    }

    @Test
    void keepsNoHintOfANeighbouringEpochForANodeThatDoesNotHoldThePartition() {
        Key key = keyOf(ShardFixture.TWO, false);
        stage.one()
                .shard()
                .serve(
                        ShardFixture.TWO,
                        new WriteRequest.Replicate(
                                1,
                                OTHER_EPOCH,
                                key,
                                new SharedRecord(ShardFixture.written(1), 3),
                                ShardFixture.TWO,
                                TIMEOUT_MILLIS));

        assertRejected(Reason.OTHER_EPOCH);
    }

    private void assertRejected(Reason reason) {
        stage.pass(100);
        assertThat(stage.said(ShardFixture.ONE, PeerReply.class))
                .containsExactly(new PeerReply.Refused(1, ShardFixture.EPOCH, reason));
        assertThat(stage.count(Event.MISDIRECTED)).isEqualTo(1);
        assertThat(stage.diskOfOne().found(ShardTable.RECORDS)).isEmpty();
        for (ShardTable table : ShardTable.BESIDE) {
            assertThat(stage.diskOfOne().found(table)).as("%s", table).isEmpty();
        }
    }

    private static PeerRequest<?> delivery(Key key, Epoch epoch) {
        return new WriteRequest.Deliver(
                1, epoch, key, new SharedRecord(ShardFixture.written(1), 3), TIMEOUT_MILLIS);
    }

    private static PeerRequest<?> write(Key key, @Nullable NodeId hintFor) {
        return new WriteRequest.Replicate(
                1,
                ShardFixture.EPOCH,
                key,
                new SharedRecord(ShardFixture.written(1), 3),
                hintFor,
                TIMEOUT_MILLIS);
    }

    /** A key in whose preference list the node has this place, counted from 0. */
    private Key keyOf(NodeId node, int place) {
        for (int i = 0; ; i++) {
            Key key = ShardFixture.key(i);
            if (replicasOf(key).indexOf(node) == place) {
                return key;
            }
        }
    }

    private List<NodeId> replicasOf(Key key) {
        return stage.ring()
                .preferenceList(stage.ring().partitioner().of(key), StoredRecord.MAX_COPIES)
                .primaries();
    }

    /** A key of a partition that the node holds, or does not hold. */
    private Key keyOf(NodeId node, boolean holds) {
        for (int i = 0; ; i++) {
            Key key = ShardFixture.key(i);
            if (replicasOf(key).contains(node) == holds) {
                return key;
            }
        }
    }
}
