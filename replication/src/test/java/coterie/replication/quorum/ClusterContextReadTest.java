package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.Shard;
import coterie.replication.ShardFixture;
import coterie.replication.api.Failure;
import coterie.replication.api.GetRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.ReplicaCount;
import coterie.replication.shard.Event;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PreferenceList;
import coterie.storage.PendingRepairChange;
import coterie.storage.SharedRecord;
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
 * A client of n1 has seen a value of which no primary knows; all of them hold another one, which
 * was written without it. The test answers for the other members.
 */
class ClusterContextReadTest {

    private static final Siblings SEEN = written(new Actor(7, 1));
    private static final Siblings HELD = written(new Actor(8, 1));

    private final ShardFixture stage = new ShardFixture(6, 64);
    private final Shard shard = stage.one().shard();
    private final Key key =
            IntStream.range(0, 10_000)
                    .mapToObj(ShardFixture::key)
                    .filter(one ->
                            shard.context().rings().replicas(one, 3).isPrimary(ShardFixture.ONE))
                    .findFirst()
                    .orElseThrow();
    private final PreferenceList list = shard.context().rings().replicas(key, 3);
    private final List<ReadOutcome> read = new ArrayList<>();

    private static Siblings written(Actor actor) {
        Content content = new Content("text/plain", new byte[1]);
        return Siblings.NONE.write(
                CausalContext.EMPTY, new Sibling(new Dot(actor, actor.birth()), 0, content));
    }

    @BeforeEach
    void begin() {
        stage.distort(_ -> null);
        stage.one().engine().change(new PendingRepairChange.AcknowledgeStart(List.of()), () -> {});
        stage.store(stage.one(), key, HELD);
        GetRequest request =
                new GetRequest(
                        key,
                        SEEN.context(),
                        3,
                        ReplicaCount.Word.ALL,
                        Quorum.Kind.SLOPPY,
                        5_000_000_000L);
        shard.coordinator().get(request, read::add);
        stage.pass(20);
    }

    /** The node answers what it was asked last. */
    private void says(NodeId node, Siblings siblings, boolean verified) {
        PeerRequest.Read asked = stage.saidTo(node, PeerRequest.Read.class).getLast();
        shard.take(
                node,
                new PeerReply.ReadReply(
                        asked.id(),
                        shard.context().epoch(),
                        new SharedRecord(siblings, 3),
                        verified));
        stage.pass(20);
    }

    private void primariesSay(Siblings siblings) {
        list.primaries().stream()
                .filter(node -> !node.equals(ShardFixture.ONE))
                .forEach(node -> says(node, siblings, true));
    }

    private void fallbacksSay(Siblings siblings) {
        list.fallbacks().forEach(node -> says(node, siblings, true));
    }

    @Test
    void whatNobodyKnowsIsNotWaitedFor() {
        primariesSay(HELD);
        assertThat(stage.count(Event.READ_ASKED_EVERYBODY)).isEqualTo(1);
        fallbacksSay(Siblings.NONE);
        primariesSay(HELD);
        assertThat(read).as("it is read anew").isEmpty();

        primariesSay(HELD);

        assertThat(read).singleElement().isInstanceOf(ReadOutcome.Read.class);
        assertThat(((ReadOutcome.Read) read.getFirst()).siblings()).isEqualTo(HELD);
    }

    @Test
    void whatAFallbackKeepsAsAHintIsWaitedFor() {
        primariesSay(HELD);
        fallbacksSay(SEEN);
        primariesSay(HELD);
        primariesSay(HELD);

        assertThat(read).singleElement().isInstanceOf(Failure.QuorumNotMet.class);
    }

    @Test
    void thePrimariesAreAskedLastSinceHintsMoveToThem() {
        primariesSay(HELD);
        NodeId primary = list.primaries().getLast();
        int asked = stage.saidTo(primary, PeerRequest.Read.class).size();
        list.fallbacks().stream().skip(1).forEach(node -> says(node, Siblings.NONE, true));
        assertThat(stage.saidTo(primary, PeerRequest.Read.class)).hasSize(asked);

        says(list.fallbacks().getFirst(), Siblings.NONE, true);

        assertThat(stage.saidTo(primary, PeerRequest.Read.class)).hasSize(asked + 1);
    }

    @Test
    void whoeverIsNotSureOfItselfMayHaveKnownIt() {
        primariesSay(HELD);

        says(list.fallbacks().getFirst(), Siblings.NONE, false);

        assertThat(read).singleElement().isInstanceOf(Failure.QuorumNotMet.class);
    }
}
