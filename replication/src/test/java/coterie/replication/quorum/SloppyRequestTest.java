package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.shard.PeerMonitor;
import coterie.cluster.testkit.TestMetadata;
import coterie.replication.OrdinaryShard;
import coterie.replication.ShardFixture;
import coterie.replication.hint.HintDelivery;
import coterie.replication.replica.ReadReply;
import coterie.replication.replica.ReplicaRead;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Key;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PreferenceList;
import coterie.ring.RingChange;
import coterie.ring.RingChangeResult;
import coterie.ring.Target;
import coterie.storage.PendingRepairChange;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.testkit.VirtualTime;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.SiblingLimits;
import coterie.storage.update.Slot;
import coterie.storage.update.Update;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests sloppy requests coordinated by n1, one of a key's three primaries, while the other two time
 * out or fail. In some tests one of them leaves the ring, which makes the first fallback a primary.
 */
class SloppyRequestTest {

    private static final long TIMEOUT_NANOS = 5_000_000_000L;
    private static final long FALLBACK_DELAY_MILLIS =
            PeerMonitor.UNRESPONSIVE_AFTER_NANOS / VirtualTime.MILLI + 10;

    private final ShardFixture fixture = new ShardFixture(6, 64);
    private final OrdinaryShard shard = fixture.n1().shard();
    private final Membership initialMembership = shard.context().rings().metadata().membership();
    private final Key key = findKey();
    private final NodeId stayingPrimary = peerPrimaries(key).getFirst();
    private final NodeId leavingPrimary = peerPrimaries(key).getLast();
    private final NodeId fallback = preferenceList(initialMembership, key).fallbacks().getFirst();
    private final NodeId secondFallback = preferenceList(initialMembership, key).fallbacks().get(1);
    private final NodeId thirdFallback = preferenceList(initialMembership, key).fallbacks().get(2);
    private final List<ReadOutcome> readOutcomes = new ArrayList<>();

    /**
     * Finds a key whose first fallback becomes a primary when the last of n1's peer primaries
     * leaves.
     */
    private Key findKey() {
        return IntStream.range(0, 10_000)
                .mapToObj(ShardFixture::key)
                .filter(candidate ->
                        preferenceList(initialMembership, candidate).isPrimary(ShardFixture.N1))
                .filter(candidate -> {
                    List<NodeId> fallbacks =
                            preferenceList(initialMembership, candidate).fallbacks();
                    PreferenceList next =
                            preferenceList(
                                    membershipAfterReadsSwitch(peerPrimaries(candidate).getLast()),
                                    candidate);
                    return next.isPrimary(ShardFixture.N1)
                            && next.isPrimary(peerPrimaries(candidate).getFirst())
                            && next.isPrimary(fallbacks.getFirst())
                            && next.fallbacks().equals(fallbacks.subList(1, 3));
                })
                .findFirst()
                .orElseThrow();
    }

    private List<NodeId> peerPrimaries(Key candidate) {
        return preferenceList(initialMembership, candidate).primaries().stream()
                .filter(n -> !n.equals(ShardFixture.N1))
                .toList();
    }

    @BeforeEach
    void setUp() {
        fixture.rewriteMessagesFromN2(_ -> null);
        fixture.n1()
                .engine()
                .updatePendingRepairs(
                        new PendingRepairChange.AcknowledgeLostWrites(List.of()), () -> {});
        fixture.advanceMillis(20);
    }

    private void startRead(ReplicaCount count, @Nullable CausalContext context) {
        GetRequest request =
                new GetRequest(key, context, 3, count, Quorum.Kind.SLOPPY, TIMEOUT_NANOS);
        shard.coordinator().get(request, readOutcomes::add);
        fixture.advanceMillis(20);
    }

    private void startReadFromAll() {
        startRead(ReplicaCount.Symbolic.ALL, null);
    }

    private static PreferenceList preferenceList(Membership membership, Key key) {
        return membership
                .topology()
                .readRing()
                .preferenceList(membership.ring().partitioner().of(key), 3);
    }

    private Membership membershipAfterLeaveBegins(NodeId node) {
        return ((RingChangeResult.Accepted)
                        initialMembership.propose(new RingChange.Leave(node, true), 3))
                .newMembership();
    }

    private Membership membershipAfterReadsSwitch(NodeId node) {
        return membershipAfterLeaveBegins(node).advance();
    }

    private void advanceLeaveToSwitch() {
        for (Membership membership :
                List.of(
                        membershipAfterLeaveBegins(leavingPrimary),
                        membershipAfterReadsSwitch(leavingPrimary))) {
            fixture.n1().adopt(TestMetadata.of(membership));
            fixture.advanceMillis(20);
        }
    }

    /** Returns the only read request sent to the node in the current epoch. */
    private ReplicaRead readSentTo(NodeId node) {
        List<ReplicaRead> requests =
                fixture.sentTo(node, ReplicaRead.class).stream()
                        .filter(request -> request.epoch().equals(shard.context().epoch()))
                        .toList();
        assertThat(requests).as("requests to %s", node).hasSize(1);
        return requests.getFirst();
    }

    private void replyFrom(NodeId node) {
        replyFrom(node, true);
    }

    private void replyFrom(NodeId node, boolean verified) {
        replyFrom(node, Siblings.NONE, verified);
    }

    private void replyFrom(NodeId node, Siblings siblings, boolean verified) {
        long id = readSentTo(node).id();
        shard.context()
                .onReply(
                        node,
                        new ReadReply(
                                id,
                                shard.context().epoch(),
                                new ReplicatedRecord(siblings, 0),
                                verified));
        fixture.advanceMillis(20);
    }

    private void replyWithFailureFrom(NodeId node) {
        shard.context()
                .onReply(
                        node,
                        new PeerReply.Refused(
                                readSentTo(node).id(),
                                shard.context().epoch(),
                                Reason.STORAGE_FAILED));
        fixture.advanceMillis(20);
    }

    private void assertReadCounted(Target... replicas) {
        assertThat(readOutcomes).hasSize(1).first().isInstanceOf(ReadOutcome.Read.class);
        assertThat(((ReadOutcome.Read) readOutcomes.getFirst()).receipt().replicas())
                .containsExactly(replicas);
    }

    private static Target primary(NodeId node) {
        return Target.primary(node);
    }

    @Test
    void strictReadFailsImmediatelyWhenNoReplicaIsConnected() {
        Key remoteKey =
                IntStream.range(0, 10_000)
                        .mapToObj(ShardFixture::key)
                        .filter(candidate ->
                                !preferenceList(initialMembership, candidate)
                                        .isPrimary(ShardFixture.N1))
                        .findFirst()
                        .orElseThrow();
        preferenceList(initialMembership, remoteKey)
                .primaries()
                .forEach(shard.context()::onDisconnected);
        GetRequest request =
                new GetRequest(
                        remoteKey,
                        null,
                        3,
                        ReplicaCount.Symbolic.ONE,
                        Quorum.Kind.STRICT,
                        TIMEOUT_NANOS);
        shard.coordinator().get(request, readOutcomes::add);
        fixture.advanceMillis(20);

        assertThat(readOutcomes).singleElement().isInstanceOf(Failure.QuorumNotMet.class);
    }

    /**
     * Runs a read with R = 2, replies before it is hedged, and returns the peer that it queried.
     */
    private NodeId peerChosenForQuorumRead(boolean verified) {
        int requestsBefore = fixture.sentTo(stayingPrimary, ReplicaRead.class).size();
        GetRequest request =
                new GetRequest(
                        key,
                        null,
                        3,
                        ReplicaCount.Symbolic.QUORUM,
                        Quorum.Kind.SLOPPY,
                        TIMEOUT_NANOS);
        shard.coordinator().get(request, readOutcomes::add);
        fixture.advanceMillis(2);
        NodeId node =
                fixture.sentTo(stayingPrimary, ReplicaRead.class).size() > requestsBefore
                        ? stayingPrimary
                        : leavingPrimary;
        long id = fixture.sentTo(node, ReplicaRead.class).getLast().id();
        ReplicatedRecord emptyRecord = new ReplicatedRecord(Siblings.NONE, 0);
        shard.context()
                .onReply(node, new ReadReply(id, shard.context().epoch(), emptyRecord, verified));
        fixture.advanceMillis(2);
        return node;
    }

    @Test
    void replicaThatReceivedAHintIsTemporarilyQueriedLast() {
        NodeId fastest = peerChosenForQuorumRead(true);
        for (int i = 0; i < 20; i++) {
            assertThat(peerChosenForQuorumRead(true)).isEqualTo(fastest);
        }
        Content value = new Content("a/b", new byte[1]);
        Update missedWrite = new CoordinatedWrite(null, value, 0, 3, new SiblingLimits(1, 100));
        shard.context().engine().update(new Slot.Hint(fastest, key), missedWrite, _ -> {});
        fixture.advanceMillis(50);
        new HintDelivery(shard.context()).start();
        fixture.advanceMillis(1);
        long id = fixture.sentTo(fastest, WriteRequest.DeliverHint.class).getFirst().id();

        shard.context()
                .onReply(fastest, new WriteRequest.HintDelivered(id, shard.context().epoch(), 0));

        assertThat(peerChosenForQuorumRead(true)).isNotEqualTo(fastest);
        fixture.advanceMillis(1_000);
        assertThat(peerChosenForQuorumRead(true)).isEqualTo(fastest);
    }

    @Test
    void unverifiedReplicaIsTemporarilyQueriedLast() {
        NodeId fastest = peerChosenForQuorumRead(true);
        for (int i = 0; i < 20; i++) {
            assertThat(peerChosenForQuorumRead(true)).isEqualTo(fastest);
        }

        assertThat(peerChosenForQuorumRead(false)).isEqualTo(fastest);
        assertThat(peerChosenForQuorumRead(true)).isNotEqualTo(fastest);

        fixture.advanceMillis(1_000);
        assertThat(peerChosenForQuorumRead(true)).isEqualTo(fastest);
    }

    @Test
    void readRestartsAfterARingChange() {
        startReadFromAll();
        replyFrom(stayingPrimary);
        advanceLeaveToSwitch();
        replyFrom(fallback);
        assertThat(readOutcomes).as("replies from the old epoch do not count").isEmpty();

        replyFrom(stayingPrimary);

        assertReadCounted(primary(ShardFixture.N1), primary(fallback), primary(stayingPrimary));
    }

    @Test
    void restartedReadKeepsItsOriginalDeadline() {
        startReadFromAll();
        fixture.advanceMillis(TIMEOUT_NANOS / VirtualTime.MILLI - 1_000);
        advanceLeaveToSwitch();
        assertThat(readOutcomes).isEmpty();

        fixture.advanceMillis(1_000);

        assertThat(readOutcomes).singleElement().isInstanceOf(Failure.QuorumNotMet.class);
    }

    @Test
    void readWaitsBeyondItsQuorumUntilTheClientContextIsCovered() {
        Siblings seenByClient = ShardFixture.siblingsWithCounter(1);
        startRead(ReplicaCount.Symbolic.ONE, seenByClient.context());
        replyFrom(stayingPrimary);
        assertThat(readOutcomes).isEmpty();

        replyFrom(leavingPrimary, seenByClient, true);

        assertThat(readOutcomes).singleElement().isInstanceOf(ReadOutcome.Read.class);
        assertThat(((ReadOutcome.Read) readOutcomes.getFirst()).siblings()).isEqualTo(seenByClient);
    }

    @Test
    void emptyRepliesOfAllPrimariesDoNotSatisfyAContext() {
        startRead(ReplicaCount.Symbolic.ONE, ShardFixture.siblingsWithCounter(1).context());
        replyFrom(stayingPrimary);
        replyFrom(leavingPrimary);

        // The other members, which may hold a hint, stay silent.
        fixture.advanceMillis(TIMEOUT_NANOS / VirtualTime.MILLI);

        assertThat(readOutcomes).singleElement().isInstanceOf(Failure.QuorumNotMet.class);
    }

    @Test
    void latePrimaryReplyCountsAfterAllFallbacksHaveFailed() {
        startReadFromAll();
        replyFrom(leavingPrimary);
        fixture.advanceMillis(FALLBACK_DELAY_MILLIS);
        replyWithFailureFrom(fallback);
        replyWithFailureFrom(secondFallback);
        replyWithFailureFrom(thirdFallback);
        assertThat(readOutcomes).isEmpty();

        replyFrom(stayingPrimary);

        assertReadCounted(
                primary(ShardFixture.N1), primary(leavingPrimary), primary(stayingPrimary));
    }

    @Test
    void unverifiedReplyCompletesTheQuorumWithoutATimedOutPrimary() {
        startRead(ReplicaCount.Symbolic.QUORUM, null);
        fixture.advanceMillis(FALLBACK_DELAY_MILLIS);
        replyFrom(leavingPrimary, false);
        replyWithFailureFrom(fallback);
        replyWithFailureFrom(secondFallback);
        replyWithFailureFrom(thirdFallback);

        assertReadCounted(primary(ShardFixture.N1), primary(leavingPrimary));
    }

    @Test
    void fallbackThatBecomesAPrimaryReceivesTheWriteInsteadOfAHint() {
        List<WriteOutcome> writeOutcomes = new ArrayList<>();
        shard.context().onDisconnected(stayingPrimary);
        shard.coordinator()
                .put(
                        new PutRequest(
                                key,
                                new Content("t", new byte[1]),
                                null,
                                3,
                                ReplicaCount.Symbolic.ALL,
                                Quorum.Kind.SLOPPY,
                                TIMEOUT_NANOS),
                        writeOutcomes::add);
        fixture.n1().adopt(TestMetadata.of(membershipAfterLeaveBegins(leavingPrimary)));
        fixture.advanceMillis(20);

        assertThat(fixture.sentTo(fallback, WriteRequest.Replicate.class))
                .singleElement()
                .extracting(WriteRequest.Replicate::hintFor)
                .isNull();
        assertThat(fixture.sentTo(secondFallback, WriteRequest.Replicate.class))
                .singleElement()
                .extracting(WriteRequest.Replicate::hintFor)
                .isEqualTo(stayingPrimary);
        for (NodeId node : List.of(leavingPrimary, fallback, secondFallback)) {
            assertThat(writeOutcomes).isEmpty();
            long id = fixture.sentTo(node, WriteRequest.Replicate.class).getFirst().id();
            shard.context().onReply(node, new PeerReply.Stored(id, shard.context().epoch()));
            fixture.advanceMillis(20);
        }
        assertThat(writeOutcomes).singleElement().isInstanceOf(WriteOutcome.Written.class);
    }

    /** This node has no record, the other primaries are slow, and a fallback has none either. */
    private void startReadWithEmptyFallbackReply() {
        startRead(ReplicaCount.Symbolic.QUORUM, null);
        fixture.advanceMillis(FALLBACK_DELAY_MILLIS);
        replyFrom(fallback);
        assertThat(readOutcomes).isEmpty();
    }

    @Test
    void emptyFallbackReplyDoesNotCompleteAReadWhileAPrimaryMayStillRespond() {
        startReadWithEmptyFallbackReply();

        replyFrom(leavingPrimary, ShardFixture.siblingsWithCounter(1), true);
        replyFrom(stayingPrimary, ShardFixture.siblingsWithCounter(1), true);

        assertThat(((ReadOutcome.Read) readOutcomes.getFirst()).siblings())
                .isEqualTo(ShardFixture.siblingsWithCounter(1));
    }

    /**
     * A control for the previous test: a fallback that reports a context counts immediately, so the
     * read finds no value.
     */
    @Test
    void fallbackReplyWithAContextButNoValueCompletesTheRead() {
        startRead(ReplicaCount.Symbolic.QUORUM, null);
        fixture.advanceMillis(FALLBACK_DELAY_MILLIS);

        replyFrom(
                fallback,
                Siblings.of(ShardFixture.siblingsWithCounter(1).context(), List.of()),
                true);

        assertThat(((ReadOutcome.Read) readOutcomes.getFirst()).siblings().values()).isEmpty();
    }

    @Test
    void anEmptyFallbackCountsOnceThePrimariesAreUnreachable() {
        startReadWithEmptyFallbackReply();

        shard.context().onDisconnected(stayingPrimary);
        assertThat(readOutcomes).isEmpty();
        shard.context().onDisconnected(leavingPrimary);
        fixture.advanceMillis(20);

        assertThat(readOutcomes).singleElement().isInstanceOf(ReadOutcome.Read.class);
    }

    @Test
    void anEmptyFallbackCountsAtTheDeadline() {
        startReadWithEmptyFallbackReply();

        fixture.advanceMillis(TIMEOUT_NANOS / VirtualTime.MILLI);

        assertThat(readOutcomes).singleElement().isInstanceOf(ReadOutcome.Read.class);
    }

    @Test
    void aFallbackThatHasTheValueCountsAtOnce() {
        startRead(ReplicaCount.Symbolic.QUORUM, null);
        fixture.advanceMillis(FALLBACK_DELAY_MILLIS);

        replyFrom(fallback, ShardFixture.siblingsWithCounter(1), true);

        assertThat(((ReadOutcome.Read) readOutcomes.getFirst()).siblings())
                .isEqualTo(ShardFixture.siblingsWithCounter(1));
    }

    @Test
    void writeWaitsWhileTheSendQueuesToItsReplicasAreFull() {
        List<WriteOutcome> writeOutcomes = new ArrayList<>();
        fixture.setCongested(true);
        Content value = new Content("t", new byte[1 << 20]);
        shard.coordinator()
                .put(
                        new PutRequest(
                                key,
                                value,
                                null,
                                3,
                                ReplicaCount.Symbolic.QUORUM,
                                Quorum.Kind.STRICT,
                                TIMEOUT_NANOS),
                        writeOutcomes::add);
        fixture.advanceMillis(1_000);
        assertThat(fixture.sentTo(stayingPrimary, WriteRequest.Replicate.class)).isEmpty();

        fixture.setCongested(false);
        fixture.advanceMillis(20);
        long id = fixture.sentTo(stayingPrimary, WriteRequest.Replicate.class).getFirst().id();
        shard.context().onReply(stayingPrimary, new PeerReply.Stored(id, shard.context().epoch()));
        fixture.advanceMillis(20);

        assertThat(writeOutcomes).singleElement().isInstanceOf(WriteOutcome.Written.class);
    }
}
