package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.ShardFixture;
import coterie.replication.api.Failure;
import coterie.replication.api.GetRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.ReplicaCount;
import coterie.replication.shard.Event;
import coterie.replication.transport.message.PeerReply;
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

/** Reads of large values, which a replica does not send where the coordinator has the same. */
class DigestReadTest {
    private static final Key KEY = ShardFixture.key(1);
    private static final Siblings OLD = written(1, 1);

    private final ShardFixture stage = new ShardFixture(2, 4);
    private final List<PeerReply.ReadReply> sent = new ArrayList<>();

    private static Siblings written(long counter, int filling) {
        byte[] bytes = new byte[Replies.DIGESTED_BYTES];
        bytes[bytes.length - 1] = (byte) filling;
        return Siblings.NONE.write(
                CausalContext.EMPTY,
                new Sibling(new Dot(new Actor(7, 1), counter), 0, new Content("a/b", bytes)));
    }

    private ReadOutcome readWhereTheOtherHolds(Siblings other) {
        stage.distort(message -> {
            if (message instanceof PeerReply.ReadReply held) {
                sent.add(held);
            }
            return message;
        });
        stage.store(stage.one(), KEY, OLD);
        stage.store(stage.two(), KEY, other);
        List<ReadOutcome> read = new ArrayList<>();
        stage.one()
                .shard()
                .coordinator()
                .get(
                        new GetRequest(
                                KEY,
                                null,
                                2,
                                ReplicaCount.Word.ALL,
                                Quorum.Kind.SLOPPY,
                                1_000_000_000L),
                        read::add);
        stage.pass(100);
        return read.getFirst();
    }

    @Test
    void anEqualReplicaCountsWithoutSendingItsValue() {
        ReadOutcome.Read read = (ReadOutcome.Read) readWhereTheOtherHolds(OLD);

        assertThat(read.siblings()).isEqualTo(OLD);
        assertThat(read.evidence().replicas()).hasSize(2);
        assertThat(sent)
                .singleElement()
                .matches(reply -> reply.record().siblings().sizeBytes() == 0);
        assertThat(stage.count(Event.READ_REPAIRED)).isZero();
    }

    @Test
    void aNewerOneSendsItWithoutASecondRequest() {
        Siblings newer = written(2, 1);

        assertThat(((ReadOutcome.Read) readWhereTheOtherHolds(newer)).siblings()).isEqualTo(newer);
        assertThat(sent).hasSize(1);
    }

    @Test
    void twoValuesUnderOneDotAreStillFound() {
        assertThat(readWhereTheOtherHolds(written(1, 2))).isInstanceOf(Failure.QuorumNotMet.class);
        assertThat(stage.count(Event.REPLICAS_DIVERGED)).isOne();
    }
}
