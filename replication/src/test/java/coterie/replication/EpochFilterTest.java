package coterie.replication;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.KeyWrite;
import coterie.replication.api.Quorum;
import coterie.replication.api.QuorumSpec;
import coterie.replication.api.ReplicaCount;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerReply.Reason;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.WriteRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.Membership;
import coterie.storage.SharedRecord;
import coterie.storage.table.ShardTable;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class EpochFilterTest {

    private static final long OWN = 5;
    private static final int TIMEOUT_MILLIS = 1_000;
    private static final Key KEY = Key.of("b", "k".getBytes(StandardCharsets.UTF_8));

    private final ShardFixture stage = new ShardFixture(3, 8);
    private final Shard shard = stage.one().shard();

    EpochFilterTest() {
        shard.adopt(at(OWN));
    }

    private ClusterMetadata at(long epoch) {
        ClusterMetadata known = shard.context().rings().agreed();
        Epoch next = new Epoch(epoch);
        Membership membership =
                new Membership(
                        next,
                        known.membership().ring().at(next),
                        null,
                        new TreeSet<>(),
                        new TreeMap<>());
        return new ClusterMetadata(membership, known.addresses(), known.buckets());
    }

    private void hear(long id, long epoch) {
        PeerRequest<?> request =
                new WriteRequest.Replicate(
                        id,
                        new Epoch(epoch),
                        KEY,
                        new SharedRecord(ShardFixture.written(1), 3),
                        null,
                        TIMEOUT_MILLIS);
        shard.take(ShardFixture.TWO, request);
        stage.pass(100);
    }

    private void assertStored(long id, long epoch) {
        assertThat(stage.said(ShardFixture.ONE, PeerReply.class))
                .containsExactly(new PeerReply.Stored(id, new Epoch(epoch)));
    }

    @Test
    void servesItsNeighbours() {
        hear(1, OWN - 1);
        hear(2, OWN);
        hear(3, OWN + 1);

        assertThat(stage.said(ShardFixture.ONE, PeerReply.Stored.class)).hasSize(3);
    }

    @Test
    void rejectsWhoIsTwoStepsBehindAndTellsItsOwnEpoch() {
        hear(1, OWN - 2);

        assertThat(stage.said(ShardFixture.ONE, PeerReply.class))
                .containsExactly(new PeerReply.Refused(1, new Epoch(OWN), Reason.OTHER_EPOCH));
        assertThat(stage.diskOfOne().found(ShardTable.RECORDS)).isEmpty();
    }

    @Test
    void catchesUpBeforeItServesWhoIsTwoStepsAhead() {
        hear(1, OWN + 2);
        assertThat(stage.said(ShardFixture.ONE, PeerReply.class)).isEmpty();

        shard.adopt(at(OWN + 2));
        stage.pass(100);

        assertStored(1, OWN + 2);
    }

    /** The sender goes elsewhere with what was rejected; with what was done it must not. */
    @Test
    void answersADuplicateOfAForwardedWriteAsItDidTheFirstWhateverRingHoldsSince() {
        shard.take(ShardFixture.TWO, write(1, OWN));
        shard.take(ShardFixture.TWO, write(2, OWN - 2));
        stage.pass(100);
        shard.adopt(at(OWN + 2));

        shard.take(ShardFixture.TWO, write(1, OWN));
        shard.take(ShardFixture.TWO, write(2, OWN + 2));
        stage.pass(100);

        List<PeerReply.Forwarded> done = stage.said(ShardFixture.ONE, PeerReply.Forwarded.class);
        assertThat(done).hasSize(2);
        assertThat(done.getFirst()).isEqualTo(done.getLast());
        assertThat(stage.said(ShardFixture.ONE, PeerReply.Refused.class))
                .containsExactly(
                        new PeerReply.Refused(2, new Epoch(OWN), Reason.OTHER_EPOCH),
                        new PeerReply.Refused(2, new Epoch(OWN), Reason.OTHER_EPOCH));
    }

    private static PeerRequest<?> write(long id, long epoch) {
        return new WriteRequest.ForwardWrite(
                id,
                new Epoch(epoch),
                KEY,
                null,
                null,
                KeyWrite.DELETE,
                new QuorumSpec(3, ReplicaCount.Word.ONE, Quorum.Kind.SLOPPY),
                TIMEOUT_MILLIS,
                false);
    }

    @Test
    void forgetsWhatHasWaitedForLongerThanAnybodyWaits() {
        hear(1, OWN + 2);
        stage.pass(EpochFilter.TIMEOUT_NANOS / 1_000_000 + 1);

        shard.adopt(at(OWN + 2));
        stage.pass(100);

        assertThat(stage.said(ShardFixture.ONE, PeerReply.class)).isEmpty();
    }

    @Test
    void letsABoundedNumberWait() {
        for (int id = 1; id <= EpochFilter.MAX_WAITING; id++) {
            shard.take(ShardFixture.TWO, read(id));
        }
        shard.take(ShardFixture.TWO, read(EpochFilter.MAX_WAITING + 1));
        stage.pass(100);

        assertThat(stage.said(ShardFixture.ONE, PeerReply.class))
                .containsExactly(
                        new PeerReply.Refused(
                                EpochFilter.MAX_WAITING + 1, new Epoch(OWN), Reason.OVERLOADED));
    }

    private static PeerRequest<?> read(int id) {
        return new PeerRequest.Read(id, new Epoch(OWN + 2), KEY, 3, 1, false);
    }
}
