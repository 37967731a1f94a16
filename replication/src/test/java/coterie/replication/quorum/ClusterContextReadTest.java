package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.environment.Event;
import coterie.replication.OrdinaryShard;
import coterie.replication.ShardFixture;
import coterie.replication.replica.ReadReply;
import coterie.replication.replica.ReplicaRead;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PreferenceList;
import coterie.storage.PendingRepairChange;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A client reads through n1 with a context that covers a write which no primary has. All primaries
 * hold a concurrent value instead. The test supplies the other members' replies.
 */
class ClusterContextReadTest {

    private static final Siblings SEEN_BY_CLIENT = writtenBy(new Actor(7, 1));
    private static final Siblings ON_PRIMARIES = writtenBy(new Actor(8, 1));

    private final ShardFixture fixture = new ShardFixture(6, 64);
    private final OrdinaryShard shard = fixture.n1().shard();
    private final Key key =
            IntStream.range(0, 10_000)
                    .mapToObj(ShardFixture::key)
                    .filter(candidate ->
                            shard.context()
                                    .rings()
                                    .readRing()
                                    .preferenceList(
                                            shard.context().rings().partitionOf(candidate), 3)
                                    .isPrimary(ShardFixture.N1))
                    .findFirst()
                    .orElseThrow();
    private final PreferenceList preferenceList =
            shard.context()
                    .rings()
                    .readRing()
                    .preferenceList(shard.context().rings().partitionOf(key), 3);
    private final List<ReadOutcome> outcomes = new ArrayList<>();

    private static Siblings writtenBy(Actor actor) {
        Content content = new Content("text/plain", new byte[1]);
        return Siblings.NONE.write(
                CausalContext.EMPTY, new Sibling(new Dot(actor, actor.firstCounter()), 0, content));
    }

    @BeforeEach
    void startRead() {
        fixture.rewriteMessagesFromN2(_ -> null);
        fixture.n1()
                .engine()
                .updatePendingRepairs(
                        new PendingRepairChange.AcknowledgeLostWrites(List.of()), () -> {});
        fixture.store(fixture.n1(), key, ON_PRIMARIES);
        GetRequest request =
                new GetRequest(
                        key,
                        SEEN_BY_CLIENT.context(),
                        3,
                        ReplicaCount.Symbolic.ALL,
                        Quorum.Kind.SLOPPY,
                        5_000_000_000L);
        shard.coordinator().get(request, outcomes::add);
        fixture.advanceMillis(20);
    }

    /** Replies to the latest read request that was sent to the node. */
    private void replyFrom(NodeId node, Siblings siblings, boolean verified) {
        ReplicaRead request = fixture.sentTo(node, ReplicaRead.class).getLast();
        shard.context()
                .onReply(
                        node,
                        new ReadReply(
                                request.id(),
                                shard.context().epoch(),
                                new ReplicatedRecord(siblings, 3),
                                verified));
        fixture.advanceMillis(20);
    }

    private void replyFromPrimaries(Siblings siblings) {
        preferenceList.primaries().stream()
                .filter(node -> !node.equals(ShardFixture.N1))
                .forEach(node -> replyFrom(node, siblings, true));
    }

    private void replyFromFallbacks(Siblings siblings) {
        preferenceList.fallbacks().forEach(node -> replyFrom(node, siblings, true));
    }

    @Test
    void readSucceedsWhenNoMemberHasTheWriteInTheClientContext() {
        replyFromPrimaries(ON_PRIMARIES);
        assertThat(fixture.count(Event.READ_QUERIED_ALL_MEMBERS)).isEqualTo(1);
        replyFromFallbacks(Siblings.NONE);
        replyFromPrimaries(ON_PRIMARIES);
        assertThat(outcomes).as("the read is retried").isEmpty();

        replyFromPrimaries(ON_PRIMARIES);

        assertThat(outcomes).singleElement().isInstanceOf(ReadOutcome.Read.class);
        assertThat(((ReadOutcome.Read) outcomes.getFirst()).siblings()).isEqualTo(ON_PRIMARIES);
    }

    @Test
    void readFailsWhenOnlyAHintHasTheWriteInTheClientContext() {
        replyFromPrimaries(ON_PRIMARIES);
        replyFromFallbacks(SEEN_BY_CLIENT);
        replyFromPrimaries(ON_PRIMARIES);
        replyFromPrimaries(ON_PRIMARIES);

        assertThat(outcomes).singleElement().isInstanceOf(Failure.QuorumNotMet.class);
    }

    @Test
    void primariesAreQueriedAfterAllOtherMembersHaveReplied() {
        replyFromPrimaries(ON_PRIMARIES);
        NodeId primary = preferenceList.primaries().getLast();
        int requestCount = fixture.sentTo(primary, ReplicaRead.class).size();
        preferenceList.fallbacks().stream()
                .skip(1)
                .forEach(node -> replyFrom(node, Siblings.NONE, true));
        assertThat(fixture.sentTo(primary, ReplicaRead.class)).hasSize(requestCount);

        replyFrom(preferenceList.fallbacks().getFirst(), Siblings.NONE, true);

        assertThat(fixture.sentTo(primary, ReplicaRead.class)).hasSize(requestCount + 1);
    }

    @Test
    void readFailsWhenAMemberIsUnverified() {
        replyFromPrimaries(ON_PRIMARIES);

        replyFrom(preferenceList.fallbacks().getFirst(), Siblings.NONE, false);

        assertThat(outcomes).singleElement().isInstanceOf(Failure.QuorumNotMet.class);
    }
}
