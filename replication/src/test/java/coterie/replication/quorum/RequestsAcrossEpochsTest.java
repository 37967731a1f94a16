package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.Shard;
import coterie.replication.ShardFixture;
import coterie.replication.api.GetRequest;
import coterie.replication.api.PutRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.WriteOutcome;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerReply.Reason;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.WriteRequest;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.RingChange;
import coterie.ring.RingChangeResult;
import coterie.storage.DropRecord;
import coterie.storage.ExpectedVersion;
import coterie.storage.PendingRepairChange;
import coterie.storage.RecordLookup;
import coterie.storage.SharedRecord;
import coterie.storage.StorageEngine;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Requests of n1 that are in progress while n5 joins n1 to n4. */
class RequestsAcrossEpochsTest {

    private static final NodeId JOINER = new NodeId("n5");
    private static final long TIMEOUT_NANOS = 5_000_000_000L;
    private static final ReplicaCount ALL = ReplicaCount.Word.ALL;

    private final ShardFixture stage = new ShardFixture(4, 32);
    private final Shard shard = stage.one().shard();
    private final Membership begun = begun(shard.context().rings().agreed().membership());
    private final Membership switched = begun.advanced();
    private final Membership finished = switched.advanced();
    private final Key key = movingKey();
    private final List<WriteOutcome> written = new ArrayList<>();
    private final List<ReadOutcome> read = new ArrayList<>();

    private static Membership begun(Membership before) {
        RingChangeResult verdict = before.propose(new RingChange.Join(Member.of(JOINER)), 3);
        return ((RingChangeResult.Accepted) verdict).next();
    }

    /** n1 and n2 are among its primaries before and after, n5 only after. */
    private Key movingKey() {
        return IntStream.range(0, 10_000)
                .mapToObj(ShardFixture::key)
                .filter(one -> isMoving(primaries(begun, one), primaries(finished, one)))
                .findFirst()
                .orElseThrow();
    }

    private static boolean isMoving(List<NodeId> old, List<NodeId> next) {
        List<NodeId> both = List.of(ShardFixture.ONE, ShardFixture.TWO);
        return old.containsAll(both) && next.containsAll(both) && next.contains(JOINER);
    }

    private static List<NodeId> primaries(Membership membership, Key key) {
        return membership
                .ring()
                .preferenceList(membership.ring().partitioner().of(key), 3)
                .primaries();
    }

    private NodeId leaver() {
        List<NodeId> old = new ArrayList<>(primaries(begun, key));
        old.removeAll(primaries(finished, key));
        return old.getFirst();
    }

    private void adopt(Membership membership) {
        shard.adopt(new ClusterMetadata(membership, new TreeMap<>(), new TreeMap<>()));
        stage.pass(20);
    }

    private void put() {
        shard.coordinator()
                .put(
                        new PutRequest(
                                key,
                                new Content("t", "v".getBytes(StandardCharsets.UTF_8)),
                                null,
                                3,
                                ALL,
                                Quorum.Kind.STRICT,
                                TIMEOUT_NANOS),
                        written::add);
        stage.pass(20);
    }

    private void get() {
        GetRequest request = new GetRequest(key, null, 3, ALL, Quorum.Kind.STRICT, TIMEOUT_NANOS);
        shard.coordinator().get(request, read::add);
        stage.pass(20);
    }

    private List<WriteRequest.Replicate> sentTo(NodeId node) {
        return stage.saidTo(node, WriteRequest.Replicate.class);
    }

    private void acknowledges(NodeId node) {
        long id = sentTo(node).getLast().id();
        shard.take(node, new PeerReply.Stored(id, shard.context().epoch()));
        stage.pass(20);
    }

    @Test
    void aWriteNeedsItsQuorumByTheNewRingAsWellOnceThatHasBegun() {
        put();
        adopt(begun);
        acknowledges(leaver());
        assertThat(written).as("all of the old ring hold it").isEmpty();
        assertThat(sentTo(JOINER).getLast().record().siblings())
                .as("the same object, with the same dot")
                .isEqualTo(sentTo(leaver()).getLast().record().siblings());

        acknowledges(JOINER);

        assertThat(written).hasSize(1).first().isInstanceOf(WriteOutcome.Written.class);
    }

    /** The coordinator's copy may be gone by then: a fallback removes a hint that it delivered. */
    @Test
    void aWriteIsStoredAtItsCoordinatorAgainWhenTheRingChanges() {
        StorageEngine engine = stage.one().engine();
        List<RecordLookup> held = new ArrayList<>();
        put();
        engine.read(key, held::add);
        engine.update(
                key,
                new DropRecord(
                        ExpectedVersion.of(key, ((RecordLookup.Found) held.getFirst()).record())),
                _ -> {});
        stage.pass(20);
        engine.read(key, held::add);

        adopt(begun);

        engine.read(key, held::add);
        assertThat(held)
                .extracting(one -> one instanceof RecordLookup.Found)
                .containsExactly(true, false, true);
    }

    @Test
    void aWriteNeedsTheNewRingAloneOnceTheChangeIsFinished() {
        put();
        adopt(begun);
        adopt(switched);
        adopt(finished);
        assertThat(written).isEmpty();

        acknowledges(JOINER);

        assertThat(written).hasSize(1).first().isInstanceOf(WriteOutcome.Written.class);
    }

    @Test
    void aWriteThatIsRejectedForItsEpochIsSentAgainAsItIsOnceTheRingHasCome() {
        put();
        WriteRequest.Replicate first = sentTo(leaver()).getLast();
        shard.take(
                leaver(), new PeerReply.Refused(first.id(), switched.epoch(), Reason.OTHER_EPOCH));
        stage.pass(20);
        assertThat(written).as("it is not lost").isEmpty();
        assertThat(sentTo(leaver())).hasSize(1);

        adopt(begun);
        adopt(switched);

        assertThat(sentTo(leaver()).getLast().record().siblings())
                .isEqualTo(first.record().siblings());
        acknowledges(leaver());
        acknowledges(JOINER);
        assertThat(written).hasSize(1).first().isInstanceOf(WriteOutcome.Written.class);
    }

    @Test
    void aWriteThatIsRejectedForARingThatHasComeMeanwhileIsSentAgainAtOnce() {
        put();
        WriteRequest.Replicate first = sentTo(leaver()).getLast();
        adopt(begun);
        shard.take(leaver(), new PeerReply.Refused(first.id(), begun.epoch(), Reason.OTHER_EPOCH));
        stage.pass(20);

        assertThat(sentTo(leaver())).hasSize(2);
    }

    @Test
    void aReadGoesByTheNewRingOnceThatIsInForce() {
        stage.one().engine().change(new PendingRepairChange.AcknowledgeStart(List.of()), () -> {});
        stage.two().engine().change(new PendingRepairChange.AcknowledgeStart(List.of()), () -> {});
        adopt(begun);
        get();
        assertThat(asked(leaver())).hasSize(1);
        assertThat(asked(JOINER)).isEmpty();

        adopt(switched);
        assertThat(asked(JOINER)).hasSize(1);
        shard.take(
                JOINER,
                new PeerReply.ReadReply(
                        asked(JOINER).getLast().id(),
                        switched.epoch(),
                        new SharedRecord(Siblings.NONE, 0),
                        true));
        stage.pass(20);

        assertThat(read).hasSize(1).first().isInstanceOf(ReadOutcome.Read.class);
        assertThat(((ReadOutcome.Read) read.getFirst()).evidence().epoch())
                .isEqualTo(switched.epoch());
    }

    /** n1 and n2 have started empty, so only the joiner's answer counts. */
    private void readFromTheJoinerAlone(Siblings held) {
        adopt(begun);
        adopt(switched);
        GetRequest request =
                new GetRequest(
                        key, null, 3, ReplicaCount.Word.ONE, Quorum.Kind.STRICT, TIMEOUT_NANOS);
        shard.coordinator().get(request, read::add);
        stage.pass(100);
        long id = asked(JOINER).getLast().id();
        shard.take(
                JOINER,
                new PeerReply.ReadReply(id, switched.epoch(), new SharedRecord(held, 3), true));
    }

    @Test
    void aStrictReadOfOneShowsNothingThatWouldGoWithACancelledJoiner() {
        readFromTheJoinerAlone(ShardFixture.written(1));
        assertThat(read).as("the joiner alone holds it").isEmpty();

        stage.pass(20);

        assertThat(read).hasSize(1).first().isInstanceOf(ReadOutcome.Read.class);
        assertThat(sentTo(leaver()).getLast().record().siblings())
                .isEqualTo(ShardFixture.written(1));
    }

    @Test
    void aJoinerThatHoldsNothingIsBelievedAtOnce() {
        readFromTheJoinerAlone(Siblings.NONE);

        assertThat(sentTo(leaver())).isEmpty();
        assertThat(read).hasSize(1).first().isInstanceOf(ReadOutcome.Read.class);
    }

    private List<PeerRequest.Read> asked(NodeId node) {
        return stage.saidTo(node, PeerRequest.Read.class);
    }

    @Test
    void aWriteOfAClusterThatIsSmallerThanNAsksForAllTheSame() {
        ShardFixture small = new ShardFixture(2, 8);
        List<WriteOutcome> outcomes = new ArrayList<>();
        small.one()
                .shard()
                .coordinator()
                .put(
                        new PutRequest(
                                ShardFixture.key(1),
                                new Content("t", new byte[1]),
                                null,
                                null,
                                null,
                                null,
                                TIMEOUT_NANOS),
                        outcomes::add);
        small.pass(100);

        assertThat(outcomes).first().isInstanceOf(WriteOutcome.Written.class);
        assertThat(small.said(ShardFixture.ONE, WriteRequest.Replicate.class))
                .first()
                .extracting(replicate -> replicate.record().copies())
                .as("the default n, so that a third member comes to hold it")
                .isEqualTo(3);
    }
}
