package coterie.replication;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.WriteOptions;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.testkit.TestMetadata;
import coterie.replication.replica.ReplicaRead;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.Membership;
import coterie.ring.MissedChanges;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.scan.ShardTable;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class EpochFilterTest {

    private static final long LOCAL_EPOCH = 5;
    private static final int TIMEOUT_MILLIS = 1_000;
    private static final Key KEY = Key.of("b", "k".getBytes(StandardCharsets.UTF_8));

    private final ShardFixture fixture = new ShardFixture(3, 8);
    private final OrdinaryShard shard = fixture.n1().shard();
    private final EpochFilter filter =
            new EpochFilter(shard.context(), shard.coordinator(), shard::serve);

    EpochFilterTest() {
        adopt(metadataAt(LOCAL_EPOCH));
    }

    private ClusterMetadata metadataAt(long epoch) {
        ClusterMetadata current = shard.context().rings().metadata();
        Epoch newEpoch = new Epoch(epoch);
        Membership membership =
                new Membership(
                        newEpoch,
                        current.membership().ring().withEpoch(newEpoch),
                        null,
                        null,
                        new TreeSet<>(),
                        new TreeMap<>(),
                        MissedChanges.NONE);
        return TestMetadata.of(membership);
    }

    private void receiveWrite(long id, long epoch) {
        PeerRequest<?> request =
                new WriteRequest.Replicate(
                        id,
                        new Epoch(epoch),
                        KEY,
                        new ReplicatedRecord(ShardFixture.siblingsWithCounter(1), 3),
                        null,
                        TIMEOUT_MILLIS);
        filter.admit(ShardFixture.N2, request);
        fixture.advanceMillis(100);
    }

    private void assertStored(long id, long epoch) {
        assertThat(fixture.sentBy(ShardFixture.N1, PeerReply.class))
                .containsExactly(new PeerReply.Stored(id, new Epoch(epoch)));
    }

    private void adopt(ClusterMetadata metadata) {
        fixture.n1().adopt(metadata);
        filter.onRingChanged();
    }

    @Test
    void servesRequestsFromSameAndAdjacentEpochs() {
        receiveWrite(1, LOCAL_EPOCH - 1);
        receiveWrite(2, LOCAL_EPOCH);
        receiveWrite(3, LOCAL_EPOCH + 1);

        assertThat(fixture.sentBy(ShardFixture.N1, PeerReply.Stored.class)).hasSize(3);
    }

    @Test
    void rejectsRequestTwoEpochsBehindAndReportsLocalEpoch() {
        receiveWrite(1, LOCAL_EPOCH - 2);

        assertThat(fixture.sentBy(ShardFixture.N1, PeerReply.class))
                .containsExactly(
                        new PeerReply.Refused(1, new Epoch(LOCAL_EPOCH), Reason.OTHER_EPOCH));
        assertThat(fixture.diskOfN1().recoverableRows(ShardTable.RECORDS)).isEmpty();
    }

    @Test
    void requestTwoEpochsAheadWaitsUntilShardCatchesUp() {
        receiveWrite(1, LOCAL_EPOCH + 2);
        assertThat(fixture.sentBy(ShardFixture.N1, PeerReply.class)).isEmpty();

        adopt(metadataAt(LOCAL_EPOCH + 2));
        fixture.advanceMillis(100);

        assertStored(1, LOCAL_EPOCH + 2);
    }

    /**
     * The sender retries a rejected write on another node, so an applied write must never be
     * rejected.
     */
    @Test
    void duplicateForwardedWriteGetsOriginalReplyAfterRingChange() {
        filter.admit(ShardFixture.N2, write(1, LOCAL_EPOCH));
        filter.admit(ShardFixture.N2, write(2, LOCAL_EPOCH - 2));
        fixture.advanceMillis(100);
        adopt(metadataAt(LOCAL_EPOCH + 2));

        filter.admit(ShardFixture.N2, write(1, LOCAL_EPOCH));
        filter.admit(ShardFixture.N2, write(2, LOCAL_EPOCH + 2));
        fixture.advanceMillis(100);

        List<WriteRequest.ForwardReply> replies =
                fixture.sentBy(ShardFixture.N1, WriteRequest.ForwardReply.class);
        assertThat(replies).hasSize(2);
        assertThat(replies.getFirst()).isEqualTo(replies.getLast());
        assertThat(fixture.sentBy(ShardFixture.N1, PeerReply.Refused.class))
                .containsExactly(
                        new PeerReply.Refused(2, new Epoch(LOCAL_EPOCH), Reason.OTHER_EPOCH),
                        new PeerReply.Refused(2, new Epoch(LOCAL_EPOCH), Reason.OTHER_EPOCH));
    }

    private static PeerRequest<?> write(long id, long epoch) {
        return new WriteRequest.ForwardWrite(
                id,
                new Epoch(epoch),
                KEY,
                null,
                null,
                KeyWrite.Store.DELETE,
                new QuorumSpec(3, ReplicaCount.Symbolic.ONE, Quorum.Kind.SLOPPY),
                TIMEOUT_MILLIS,
                false,
                WriteOptions.DEFAULT,
                0);
    }

    @Test
    void parkedRequestIsDroppedAfterTimeout() {
        receiveWrite(1, LOCAL_EPOCH + 2);
        fixture.advanceMillis(EpochFilter.TIMEOUT_NANOS / 1_000_000 + 1);

        adopt(metadataAt(LOCAL_EPOCH + 2));
        fixture.advanceMillis(100);

        assertThat(fixture.sentBy(ShardFixture.N1, PeerReply.class)).isEmpty();
    }

    @Test
    void rejectsRequestWhenTooManyAreParked() {
        for (int id = 1; id <= EpochFilter.MAX_PARKED; id++) {
            filter.admit(ShardFixture.N2, read(id));
        }
        filter.admit(ShardFixture.N2, read(EpochFilter.MAX_PARKED + 1));
        fixture.advanceMillis(100);

        assertThat(fixture.sentBy(ShardFixture.N1, PeerReply.class))
                .containsExactly(
                        new PeerReply.Refused(
                                EpochFilter.MAX_PARKED + 1,
                                new Epoch(LOCAL_EPOCH),
                                Reason.OVERLOADED));
    }

    private static PeerRequest<?> read(int id) {
        return new ReplicaRead(id, new Epoch(LOCAL_EPOCH + 2), KEY, 3, 1, false);
    }
}
