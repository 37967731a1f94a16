package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.testkit.TestMetadata;
import coterie.replication.OrdinaryShard;
import coterie.replication.ShardFixture;
import coterie.replication.replica.ReadReply;
import coterie.replication.replica.ReplicaRead;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.RingChange;
import coterie.ring.RingChangeResult;
import coterie.storage.PendingRepairChange;
import coterie.storage.StorageEngine;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.DropRecord;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests requests that n1 is coordinating while n5 joins a cluster of four nodes. */
class RequestsAcrossEpochsTest {

    private static final NodeId JOINER = new NodeId("n5");
    private static final long TIMEOUT_NANOS = 5_000_000_000L;
    private static final ReplicaCount ALL = ReplicaCount.Symbolic.ALL;

    private final ShardFixture fixture = new ShardFixture(4, 32);
    private final OrdinaryShard shard = fixture.n1().shard();
    private final Membership joinBegun = beginJoin(shard.context().rings().metadata().membership());
    private final Membership joinSwitched = joinBegun.advance();
    private final Membership joinFinished = joinSwitched.advance();
    private final Key key = movingKey();
    private final List<WriteOutcome> writeOutcomes = new ArrayList<>();
    private final List<ReadOutcome> readOutcomes = new ArrayList<>();

    private static Membership beginJoin(Membership before) {
        RingChangeResult result = before.propose(new RingChange.Join(Member.of(JOINER)), 3);
        return ((RingChangeResult.Accepted) result).newMembership();
    }

    /** Finds a key for which n1 and n2 stay primaries, and n5 becomes one. */
    private Key movingKey() {
        return IntStream.range(0, 10_000)
                .mapToObj(ShardFixture::key)
                .filter(candidate ->
                        isMoving(
                                primaries(joinBegun, candidate),
                                primaries(joinFinished, candidate)))
                .findFirst()
                .orElseThrow();
    }

    private static boolean isMoving(List<NodeId> old, List<NodeId> next) {
        List<NodeId> stayingPrimaries = List.of(ShardFixture.N1, ShardFixture.N2);
        return old.containsAll(stayingPrimaries)
                && next.containsAll(stayingPrimaries)
                && next.contains(JOINER);
    }

    private static List<NodeId> primaries(Membership membership, Key key) {
        return membership
                .ring()
                .preferenceList(membership.ring().partitioner().of(key), 3)
                .primaries();
    }

    private NodeId outgoingPrimary() {
        List<NodeId> old = new ArrayList<>(primaries(joinBegun, key));
        old.removeAll(primaries(joinFinished, key));
        return old.getFirst();
    }

    private void adopt(Membership membership) {
        fixture.n1().adopt(TestMetadata.of(membership));
        fixture.advanceMillis(20);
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
                        writeOutcomes::add);
        fixture.advanceMillis(20);
    }

    private void get() {
        GetRequest request = new GetRequest(key, null, 3, ALL, Quorum.Kind.STRICT, TIMEOUT_NANOS);
        shard.coordinator().get(request, readOutcomes::add);
        fixture.advanceMillis(20);
    }

    private List<WriteRequest.Replicate> writesSentTo(NodeId node) {
        return fixture.sentTo(node, WriteRequest.Replicate.class);
    }

    private void acknowledgeFrom(NodeId node) {
        long id = writesSentTo(node).getLast().id();
        shard.context().onReply(node, new PeerReply.Stored(id, shard.context().epoch()));
        fixture.advanceMillis(20);
    }

    @Test
    void writeNeedsAQuorumInBothRingsOnceTheChangeBegins() {
        put();
        adopt(joinBegun);
        acknowledgeFrom(outgoingPrimary());
        assertThat(writeOutcomes).as("only the old ring has a quorum").isEmpty();
        assertThat(writesSentTo(JOINER).getLast().record().siblings())
                .as("the same record, with the same dot")
                .isEqualTo(writesSentTo(outgoingPrimary()).getLast().record().siblings());

        acknowledgeFrom(JOINER);

        assertThat(writeOutcomes).hasSize(1).first().isInstanceOf(WriteOutcome.Written.class);
    }

    /**
     * The coordinator may no longer have its copy, because a fallback removes a hint after
     * delivery.
     */
    @Test
    void aWriteIsStoredAtItsCoordinatorAgainWhenTheRingChanges() {
        StorageEngine engine = fixture.n1().engine();
        List<RecordLookup> lookups = new ArrayList<>();
        put();
        engine.read(key, lookups::add);
        engine.update(
                key,
                new DropRecord(
                        ExpectedVersion.of(
                                key, ((RecordLookup.Found) lookups.getFirst()).record())),
                _ -> {});
        fixture.advanceMillis(20);
        engine.read(key, lookups::add);

        adopt(joinBegun);

        engine.read(key, lookups::add);
        assertThat(lookups)
                .extracting(lookup -> lookup instanceof RecordLookup.Found)
                .containsExactly(true, false, true);
    }

    @Test
    void writeNeedsOnlyTheNewRingOnceTheChangeFinishes() {
        put();
        adopt(joinBegun);
        adopt(joinSwitched);
        adopt(joinFinished);
        assertThat(writeOutcomes).isEmpty();

        acknowledgeFrom(JOINER);

        assertThat(writeOutcomes).hasSize(1).first().isInstanceOf(WriteOutcome.Written.class);
    }

    @Test
    void writeRejectedForItsEpochIsResentUnchangedAfterTheRingArrives() {
        put();
        WriteRequest.Replicate first = writesSentTo(outgoingPrimary()).getLast();
        shard.context()
                .onReply(
                        outgoingPrimary(),
                        new PeerReply.Refused(
                                first.id(), joinSwitched.epoch(), Reason.OTHER_EPOCH));
        fixture.advanceMillis(20);
        assertThat(writeOutcomes).as("the write is still pending").isEmpty();
        assertThat(writesSentTo(outgoingPrimary())).hasSize(1);

        adopt(joinBegun);
        adopt(joinSwitched);

        assertThat(writesSentTo(outgoingPrimary()).getLast().record().siblings())
                .isEqualTo(first.record().siblings());
        acknowledgeFrom(outgoingPrimary());
        acknowledgeFrom(JOINER);
        assertThat(writeOutcomes).hasSize(1).first().isInstanceOf(WriteOutcome.Written.class);
    }

    @Test
    void writeRejectedForAnAlreadyAdoptedRingIsResentImmediately() {
        put();
        WriteRequest.Replicate first = writesSentTo(outgoingPrimary()).getLast();
        adopt(joinBegun);
        shard.context()
                .onReply(
                        outgoingPrimary(),
                        new PeerReply.Refused(first.id(), joinBegun.epoch(), Reason.OTHER_EPOCH));
        fixture.advanceMillis(20);

        assertThat(writesSentTo(outgoingPrimary())).hasSize(2);
    }

    @Test
    void readUsesTheNewRingAfterTheSwitch() {
        fixture.n1()
                .engine()
                .updatePendingRepairs(
                        new PendingRepairChange.AcknowledgeLostWrites(List.of()), () -> {});
        fixture.n2()
                .engine()
                .updatePendingRepairs(
                        new PendingRepairChange.AcknowledgeLostWrites(List.of()), () -> {});
        adopt(joinBegun);
        get();
        assertThat(readsSentTo(outgoingPrimary())).hasSize(1);
        assertThat(readsSentTo(JOINER)).isEmpty();

        adopt(joinSwitched);
        assertThat(readsSentTo(JOINER)).hasSize(1);
        shard.context()
                .onReply(
                        JOINER,
                        new ReadReply(
                                readsSentTo(JOINER).getLast().id(),
                                joinSwitched.epoch(),
                                new ReplicatedRecord(Siblings.NONE, 0),
                                true));
        fixture.advanceMillis(20);

        assertThat(readOutcomes).hasSize(1).first().isInstanceOf(ReadOutcome.Read.class);
        assertThat(((ReadOutcome.Read) readOutcomes.getFirst()).receipt().epoch())
                .isEqualTo(joinSwitched.epoch());
    }

    /** n1 and n2 started empty and are unverified, so only the joiner's reply counts. */
    private void readFromJoinerOnly(Siblings siblings) {
        adopt(joinBegun);
        adopt(joinSwitched);
        GetRequest request =
                new GetRequest(
                        key, null, 3, ReplicaCount.Symbolic.ONE, Quorum.Kind.STRICT, TIMEOUT_NANOS);
        shard.coordinator().get(request, readOutcomes::add);
        fixture.advanceMillis(100);
        long id = readsSentTo(JOINER).getLast().id();
        shard.context()
                .onReply(
                        JOINER,
                        new ReadReply(
                                id, joinSwitched.epoch(), new ReplicatedRecord(siblings, 3), true));
    }

    @Test
    void strictReadWritesBackAValueThatOnlyTheJoinerHolds() {
        readFromJoinerOnly(ShardFixture.siblingsWithCounter(1));
        assertThat(readOutcomes).as("only the joiner has the value").isEmpty();

        fixture.advanceMillis(20);

        assertThat(readOutcomes).hasSize(1).first().isInstanceOf(ReadOutcome.Read.class);
        assertThat(writesSentTo(outgoingPrimary()).getLast().record().siblings())
                .isEqualTo(ShardFixture.siblingsWithCounter(1));
    }

    @Test
    void emptyReplyFromTheJoinerNeedsNoWriteBack() {
        readFromJoinerOnly(Siblings.NONE);

        assertThat(writesSentTo(outgoingPrimary())).isEmpty();
        assertThat(readOutcomes).hasSize(1).first().isInstanceOf(ReadOutcome.Read.class);
    }

    private List<ReplicaRead> readsSentTo(NodeId node) {
        return fixture.sentTo(node, ReplicaRead.class);
    }

    @Test
    void writeKeepsTheBucketReplicaCountInASmallerCluster() {
        ShardFixture twoNodes = new ShardFixture(2, 8);
        List<WriteOutcome> outcomes = new ArrayList<>();
        twoNodes.n1()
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
        twoNodes.advanceMillis(100);

        assertThat(outcomes).first().isInstanceOf(WriteOutcome.Written.class);
        assertThat(twoNodes.sentBy(ShardFixture.N1, WriteRequest.Replicate.class))
                .first()
                .extracting(replicate -> replicate.record().replicaCount())
                .as("the default n, so that a third member will replicate it")
                .isEqualTo(3);
    }
}
