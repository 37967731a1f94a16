package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.Shard;
import coterie.replication.ShardFixture;
import coterie.replication.api.Failure;
import coterie.replication.api.GetRequest;
import coterie.replication.api.PutRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.WriteOutcome;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.repair.hint.HintDelivery;
import coterie.replication.shard.Latencies;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerReply.Reason;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.WriteRequest;
import coterie.ring.Key;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PreferenceList;
import coterie.ring.RingChange;
import coterie.ring.RingChangeResult;
import coterie.ring.Target;
import coterie.storage.CoordinatedWrite;
import coterie.storage.PendingRepairChange;
import coterie.storage.SharedRecord;
import coterie.storage.SiblingLimits;
import coterie.storage.Slot;
import coterie.storage.Update;
import coterie.storage.testkit.VirtualTime;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A sloppy request of n1, which is one of a key's three primaries. The two others are silent, or
 * fail; one of them may leave the ring meanwhile, by which the first fallback becomes a primary.
 */
class SloppyRequestTest {

    private static final long TIMEOUT_NANOS = 5_000_000_000L;
    private static final long TIMEOUT_MILLIS = Latencies.MAX_SILENCE_NANOS / VirtualTime.MILLI + 10;

    private final ShardFixture stage = new ShardFixture(6, 64);
    private final Shard shard = stage.one().shard();
    private final Membership before = shard.context().rings().agreed().membership();
    private final Key key = castingKey();
    private final NodeId stayer = others(key).getFirst();
    private final NodeId leaver = others(key).getLast();
    private final NodeId fallback = list(before, key).fallbacks().getFirst();
    private final NodeId second = list(before, key).fallbacks().get(1);
    private final NodeId third = list(before, key).fallbacks().get(2);
    private final List<ReadOutcome> read = new ArrayList<>();

    /** By whose list the first fallback becomes a primary when the last of the primaries leaves. */
    private Key castingKey() {
        return IntStream.range(0, 10_000)
                .mapToObj(ShardFixture::key)
                .filter(one -> list(before, one).isPrimary(ShardFixture.ONE))
                .filter(one -> {
                    List<NodeId> fallbacks = list(before, one).fallbacks();
                    PreferenceList next = list(switched(others(one).getLast()), one);
                    return next.isPrimary(ShardFixture.ONE)
                            && next.isPrimary(others(one).getFirst())
                            && next.isPrimary(fallbacks.getFirst())
                            && next.fallbacks().equals(fallbacks.subList(1, 3));
                })
                .findFirst()
                .orElseThrow();
    }

    private List<NodeId> others(Key one) {
        return list(before, one).primaries().stream()
                .filter(n -> !n.equals(ShardFixture.ONE))
                .toList();
    }

    @BeforeEach
    void begin() {
        stage.distort(_ -> null);
        stage.one().engine().change(new PendingRepairChange.AcknowledgeStart(List.of()), () -> {});
        stage.pass(20);
    }

    private void reads(ReplicaCount count, @Nullable CausalContext atLeast) {
        GetRequest request =
                new GetRequest(key, atLeast, 3, count, Quorum.Kind.SLOPPY, TIMEOUT_NANOS);
        shard.coordinator().get(request, read::add);
        stage.pass(20);
    }

    private void readsFromAll() {
        reads(ReplicaCount.Word.ALL, null);
    }

    private static PreferenceList list(Membership membership, Key key) {
        return membership
                .topology()
                .reads()
                .preferenceList(membership.ring().partitioner().of(key), 3);
    }

    private Membership begun(NodeId node) {
        return ((RingChangeResult.Accepted) before.propose(new RingChange.Leave(node, true), 3))
                .next();
    }

    private Membership switched(NodeId node) {
        return begun(node).advanced();
    }

    private void leaves() {
        for (Membership membership : List.of(begun(leaver), switched(leaver))) {
            shard.adopt(new ClusterMetadata(membership, new TreeMap<>(), new TreeMap<>()));
            stage.pass(20);
        }
    }

    /** What the node was asked last, once by the ring in force. */
    private PeerRequest.Read asked(NodeId node) {
        List<PeerRequest.Read> requests =
                stage.saidTo(node, PeerRequest.Read.class).stream()
                        .filter(read -> read.epoch().equals(shard.context().epoch()))
                        .toList();
        assertThat(requests).as("asked of %s", node).hasSize(1);
        return requests.getFirst();
    }

    private void answers(NodeId node) {
        answers(node, true);
    }

    private void answers(NodeId node, boolean verified) {
        answers(node, Siblings.NONE, verified);
    }

    private void answers(NodeId node, Siblings siblings, boolean verified) {
        long id = asked(node).id();
        shard.take(
                node,
                new PeerReply.ReadReply(
                        id, shard.context().epoch(), new SharedRecord(siblings, 0), verified));
        stage.pass(20);
    }

    private void fails(NodeId node) {
        shard.take(
                node,
                new PeerReply.Refused(
                        asked(node).id(), shard.context().epoch(), Reason.STORAGE_FAILED));
        stage.pass(20);
    }

    private void restsOn(Target... replicas) {
        assertThat(read).hasSize(1).first().isInstanceOf(ReadOutcome.Read.class);
        assertThat(((ReadOutcome.Read) read.getFirst()).evidence().replicas())
                .containsExactly(replicas);
    }

    private static Target primary(NodeId node) {
        return Target.primary(node);
    }

    @Test
    void aStrictReadFailsAtOnceWhereNoReplicaIsConnected() {
        Key elsewhere =
                IntStream.range(0, 10_000)
                        .mapToObj(ShardFixture::key)
                        .filter(one -> !list(before, one).isPrimary(ShardFixture.ONE))
                        .findFirst()
                        .orElseThrow();
        list(before, elsewhere).primaries().forEach(shard::disconnected);
        GetRequest request =
                new GetRequest(
                        elsewhere,
                        null,
                        3,
                        ReplicaCount.Word.ONE,
                        Quorum.Kind.STRICT,
                        TIMEOUT_NANOS);
        shard.coordinator().get(request, read::add);
        stage.pass(20);

        assertThat(read).singleElement().isInstanceOf(Failure.QuorumNotMet.class);
    }

    /** Who is asked beside this node, by a read whose answer comes long before a hedge. */
    private NodeId readsFromTwo(boolean verified) {
        int earlier = stage.saidTo(stayer, PeerRequest.Read.class).size();
        GetRequest request =
                new GetRequest(
                        key, null, 3, ReplicaCount.Word.QUORUM, Quorum.Kind.SLOPPY, TIMEOUT_NANOS);
        shard.coordinator().get(request, read::add);
        stage.pass(2);
        NodeId node =
                stage.saidTo(stayer, PeerRequest.Read.class).size() > earlier ? stayer : leaver;
        long id = stage.saidTo(node, PeerRequest.Read.class).getLast().id();
        SharedRecord nothing = new SharedRecord(Siblings.NONE, 0);
        shard.take(node, new PeerReply.ReadReply(id, shard.context().epoch(), nothing, verified));
        stage.pass(2);
        return node;
    }

    @Test
    void aReplicaThatTakesHintsIsAskedLastForAWhile() {
        NodeId quickest = readsFromTwo(true);
        for (int i = 0; i < 20; i++) {
            assertThat(readsFromTwo(true)).isEqualTo(quickest);
        }
        Content value = new Content("a/b", new byte[1]);
        Update missed = new CoordinatedWrite(null, value, 0, 3, new SiblingLimits(1, 100));
        shard.context().engine().update(new Slot.Hint(quickest, key), missed, _ -> {});
        stage.pass(50);
        new HintDelivery(shard.context()).start();
        stage.pass(1);
        long id = stage.saidTo(quickest, WriteRequest.Deliver.class).getFirst().id();

        shard.take(quickest, new PeerReply.Delivered(id, shard.context().epoch(), 0));

        assertThat(readsFromTwo(true)).isNotEqualTo(quickest);
        stage.pass(1_000);
        assertThat(readsFromTwo(true)).isEqualTo(quickest);
    }

    @Test
    void aReplicaThatIsBeingRefilledIsAskedLastForAWhile() {
        NodeId quickest = readsFromTwo(true);
        for (int i = 0; i < 20; i++) {
            assertThat(readsFromTwo(true)).isEqualTo(quickest);
        }

        assertThat(readsFromTwo(false)).isEqualTo(quickest);
        assertThat(readsFromTwo(true)).isNotEqualTo(quickest);

        stage.pass(1_000);
        assertThat(readsFromTwo(true)).isEqualTo(quickest);
    }

    @Test
    void aReadBeginsAnewByTheRingThatHasCome() {
        readsFromAll();
        answers(stayer);
        leaves();
        answers(fallback);
        assertThat(read).as("what was said before does not count").isEmpty();

        answers(stayer);

        restsOn(primary(ShardFixture.ONE), primary(fallback), primary(stayer));
    }

    @Test
    void aReadThatBeginsAnewHasTheTimeThatIsLeft() {
        readsFromAll();
        stage.pass(TIMEOUT_NANOS / VirtualTime.MILLI - 1_000);
        leaves();
        assertThat(read).isEmpty();

        stage.pass(1_000);

        assertThat(read).singleElement().isInstanceOf(Failure.QuorumNotMet.class);
    }

    @Test
    void aReadWaitsBeyondItsQuorumForWhatItsClientHasSeen() {
        Siblings seen = ShardFixture.written(1);
        reads(ReplicaCount.Word.ONE, seen.context());
        answers(stayer);
        assertThat(read).isEmpty();

        answers(leaver, seen, true);

        assertThat(read).singleElement().isInstanceOf(ReadOutcome.Read.class);
        assertThat(((ReadOutcome.Read) read.getFirst()).siblings()).isEqualTo(seen);
    }

    @Test
    void emptyRepliesOfAllPrimariesDoNotSatisfyAContext() {
        reads(ReplicaCount.Word.ONE, ShardFixture.written(1).context());
        answers(stayer);
        answers(leaver);

        // The other members, which may hold a hint, stay silent.
        stage.pass(TIMEOUT_NANOS / VirtualTime.MILLI);

        assertThat(read).singleElement().isInstanceOf(Failure.QuorumNotMet.class);
    }

    @Test
    void aSilentPrimaryMayStillAnswerWhenAllWhoStoodInForItHaveFailed() {
        readsFromAll();
        answers(leaver);
        stage.pass(TIMEOUT_MILLIS);
        fails(fallback);
        fails(second);
        fails(third);
        assertThat(read).isEmpty();

        answers(stayer);

        restsOn(primary(ShardFixture.ONE), primary(leaver), primary(stayer));
    }

    @Test
    void aSilentPrimaryIsNotWaitedForWhereOthersSufficeThoughTheyAreNotSure() {
        reads(ReplicaCount.Word.QUORUM, null);
        stage.pass(TIMEOUT_MILLIS);
        answers(leaver, false);
        fails(fallback);
        fails(second);
        fails(third);

        restsOn(primary(ShardFixture.ONE), primary(leaver));
    }

    @Test
    void aWriteGoesToAFallbackThatHasBecomeAPrimaryAsToAPrimary() {
        List<WriteOutcome> written = new ArrayList<>();
        shard.disconnected(stayer);
        shard.coordinator()
                .put(
                        new PutRequest(
                                key,
                                new Content("t", new byte[1]),
                                null,
                                3,
                                ReplicaCount.Word.ALL,
                                Quorum.Kind.SLOPPY,
                                TIMEOUT_NANOS),
                        written::add);
        shard.adopt(new ClusterMetadata(begun(leaver), new TreeMap<>(), new TreeMap<>()));
        stage.pass(20);

        assertThat(stage.saidTo(fallback, WriteRequest.Replicate.class))
                .singleElement()
                .extracting(WriteRequest.Replicate::hintFor)
                .isNull();
        assertThat(stage.saidTo(second, WriteRequest.Replicate.class))
                .singleElement()
                .extracting(WriteRequest.Replicate::hintFor)
                .isEqualTo(stayer);
        for (NodeId node : List.of(leaver, fallback, second)) {
            assertThat(written).isEmpty();
            long id = stage.saidTo(node, WriteRequest.Replicate.class).getFirst().id();
            shard.take(node, new PeerReply.Stored(id, shard.context().epoch()));
            stage.pass(20);
        }
        assertThat(written).singleElement().isInstanceOf(WriteOutcome.Written.class);
    }

    /** This node has no record, the other primaries are slow, and a fallback has none either. */
    private void anEmptyFallbackRespondsFirst() {
        reads(ReplicaCount.Word.QUORUM, null);
        stage.pass(TIMEOUT_MILLIS);
        answers(fallback);
        assertThat(read).isEmpty();
    }

    @Test
    void anEmptyFallbackDoesNotDecideAReadWhileAReachablePrimaryMayRespond() {
        anEmptyFallbackRespondsFirst();

        answers(leaver, ShardFixture.written(1), true);
        answers(stayer, ShardFixture.written(1), true);

        assertThat(((ReadOutcome.Read) read.getFirst()).siblings())
                .isEqualTo(ShardFixture.written(1));
    }

    /** The planted fault: the fallback passes for informed, so its "not found" wins. */
    @Test
    void anEmptyFallbackThatClaimsAContextDecidesTheRead() {
        reads(ReplicaCount.Word.QUORUM, null);
        stage.pass(TIMEOUT_MILLIS);

        answers(fallback, Siblings.of(ShardFixture.written(1).context(), List.of()), true);

        assertThat(((ReadOutcome.Read) read.getFirst()).siblings().values()).isEmpty();
    }

    @Test
    void anEmptyFallbackCountsOnceThePrimariesAreUnreachable() {
        anEmptyFallbackRespondsFirst();

        shard.disconnected(stayer);
        assertThat(read).isEmpty();
        shard.disconnected(leaver);
        stage.pass(20);

        assertThat(read).singleElement().isInstanceOf(ReadOutcome.Read.class);
    }

    @Test
    void anEmptyFallbackCountsWhenTheTimeIsUp() {
        anEmptyFallbackRespondsFirst();

        stage.pass(TIMEOUT_NANOS / VirtualTime.MILLI);

        assertThat(read).singleElement().isInstanceOf(ReadOutcome.Read.class);
    }

    @Test
    void aFallbackThatHasTheValueCountsAtOnce() {
        reads(ReplicaCount.Word.QUORUM, null);
        stage.pass(TIMEOUT_MILLIS);

        answers(fallback, ShardFixture.written(1), true);

        assertThat(((ReadOutcome.Read) read.getFirst()).siblings())
                .isEqualTo(ShardFixture.written(1));
    }

    @Test
    void aWriteWaitsForRoomInTheQueuesOfItsReplicas() {
        List<WriteOutcome> written = new ArrayList<>();
        stage.congest(true);
        Content value = new Content("t", new byte[1 << 20]);
        shard.coordinator()
                .put(
                        new PutRequest(
                                key,
                                value,
                                null,
                                3,
                                ReplicaCount.Word.QUORUM,
                                Quorum.Kind.STRICT,
                                TIMEOUT_NANOS),
                        written::add);
        stage.pass(1_000);
        assertThat(stage.saidTo(stayer, WriteRequest.Replicate.class)).isEmpty();

        stage.congest(false);
        stage.pass(20);
        long id = stage.saidTo(stayer, WriteRequest.Replicate.class).getFirst().id();
        shard.take(stayer, new PeerReply.Stored(id, shard.context().epoch()));
        stage.pass(20);

        assertThat(written).singleElement().isInstanceOf(WriteOutcome.Written.class);
    }
}
