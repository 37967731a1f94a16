package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.environment.Event;
import coterie.replication.ShardFixture;
import coterie.replication.replica.ReadReply;
import coterie.ring.Key;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests that a replica omits a large value from its reply if the coordinator already has the same
 * record.
 */
class DigestReadTest {
    private static final Key KEY = ShardFixture.key(1);
    private static final Siblings OLD = largeSiblings(1, 1);

    private final ShardFixture fixture = new ShardFixture(2, 4);
    private final List<ReadReply> replies = new ArrayList<>();

    private static Siblings largeSiblings(long counter, int lastByte) {
        byte[] bytes = new byte[ReadReplies.MIN_RECORD_BYTES_FOR_DIGEST];
        bytes[bytes.length - 1] = (byte) lastByte;
        return Siblings.NONE.write(
                CausalContext.EMPTY,
                new Sibling(new Dot(new Actor(7, 1), counter), 0, new Content("a/b", bytes)));
    }

    private ReadOutcome readWithPeerHolding(Siblings peerSiblings) {
        fixture.rewriteMessagesFromN2(message -> {
            if (message instanceof ReadReply reply) {
                replies.add(reply);
            }
            return message;
        });
        fixture.store(fixture.n1(), KEY, OLD);
        fixture.store(fixture.n2(), KEY, peerSiblings);
        List<ReadOutcome> outcomes = new ArrayList<>();
        fixture.n1()
                .shard()
                .coordinator()
                .get(
                        new GetRequest(
                                KEY,
                                null,
                                2,
                                ReplicaCount.Symbolic.ALL,
                                Quorum.Kind.SLOPPY,
                                1_000_000_000L),
                        outcomes::add);
        fixture.advanceMillis(100);
        return outcomes.getFirst();
    }

    @Test
    void replicaWithTheSameRecordCountsTowardsTheQuorumWithoutSendingItsValue() {
        ReadOutcome.Read read = (ReadOutcome.Read) readWithPeerHolding(OLD);

        assertThat(read.siblings()).isEqualTo(OLD);
        assertThat(read.receipt().replicas()).hasSize(2);
        assertThat(replies)
                .singleElement()
                .matches(reply -> reply.record().siblings().sizeBytes() == 0);
        assertThat(fixture.count(Event.READ_REPAIRED)).isZero();
    }

    @Test
    void newerReplicaSendsItsValueWithoutASecondRequest() {
        Siblings newer = largeSiblings(2, 1);

        assertThat(((ReadOutcome.Read) readWithPeerHolding(newer)).siblings()).isEqualTo(newer);
        assertThat(replies).hasSize(1);
    }

    @Test
    void differentValuesWithTheSameDotAreDetectedAsDivergence() {
        assertThat(readWithPeerHolding(largeSiblings(1, 2)))
                .isInstanceOf(Failure.QuorumNotMet.class);
        assertThat(fixture.count(Event.REPLICAS_DIVERGED)).isOne();
    }
}
