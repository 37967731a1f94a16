package coterie.cluster.shard;

import static coterie.node.testkit.ScriptedCluster.id;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest.Probe;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.rollback.RollbackMessage.WitnessReply;
import coterie.ring.PartitionId;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** n1 has restarted, and has yet to receive what the others remember of it. */
class QuarantineTest {

    private final ScriptedCluster cluster = new ScriptedCluster(3, 4);

    QuarantineTest() {
        cluster.advanceMillis(1_000);
        cluster.stop("n1");
        cluster.setMessageFilter((_, message) -> !(message instanceof WitnessReply));
        cluster.start("n1");
        cluster.clearSentMessages();
    }

    private void probeFromN2(int count) {
        for (long request = 0; request < count; request++) {
            cluster.node("n1")
                    .peerListener()
                    .onMessage(
                            id("n2"),
                            new Probe(request, cluster.membership().epoch(), PartitionId.of(0)));
        }
        cluster.advanceMillis(10);
        assertThat(acknowledged()).isEmpty();
    }

    private LongStream acknowledged() {
        return cluster.sentBy("n1", PeerReply.Ack.class).stream().mapToLong(PeerReply.Ack::id);
    }

    private void letTheRepliesThrough() {
        cluster.setMessageFilter((_, _) -> true);
        cluster.advanceMillis(1_000);
    }

    @Test
    void messagesLeaveInOrderAndUpToTheLimitOnceTheMemberHasResponded() {
        probeFromN2(Quarantine.MAX_HELD_MESSAGES + 1);

        letTheRepliesThrough();

        assertThat(acknowledged()).hasSize(Quarantine.MAX_HELD_MESSAGES).isSorted();
    }

    @Test
    void messagesForAFrozenMemberDoNotCrowdOutLaterOnes() {
        for (long request = 0; request < Quarantine.MAX_HELD_MESSAGES; request++) {
            Probe probe = new Probe(-1, cluster.membership().epoch(), PartitionId.of(0));
            cluster.node("n1").peerListener().onMessage(id("n3"), probe);
        }
        probeFromN2(1);

        cluster.setMessageFilter((to, _) -> !to.equals(id("n3")));
        cluster.advanceMillis(1_000);

        assertThat(acknowledged()).containsExactly(0L);
    }

    @Test
    void oldMessagesAreDropped() {
        probeFromN2(1);
        cluster.advanceMillis(60_000);

        letTheRepliesThrough();

        assertThat(acknowledged()).isEmpty();
        assertThat(cluster.node("n1").mayShareRecordsWith(id("n2"))).isTrue();
    }

    @Test
    void lostReplyOfAMemberThatReturnsLateIsRequestedAgainSoon() {
        cluster.isolate("n2");
        cluster.isolate("n3");
        cluster.advanceMillis(600_000);
        cluster.reconnect("n2");
        cluster.advanceMillis(10);

        letTheRepliesThrough();

        assertThat(cluster.node("n1").mayShareRecordsWith(id("n2"))).isTrue();
    }

    @Test
    void messagesDoNotOutliveTheirConnection() {
        probeFromN2(1);
        cluster.isolate("n2");
        cluster.reconnect("n2");

        letTheRepliesThrough();

        assertThat(acknowledged()).isEmpty();
    }
}
