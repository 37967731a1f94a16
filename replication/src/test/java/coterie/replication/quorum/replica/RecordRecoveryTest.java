package coterie.replication.quorum.replica;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.ShardFixture;
import coterie.replication.shard.Event;
import coterie.replication.shard.NoRoom;
import coterie.replication.shard.NodeSettings;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.ring.Key;
import coterie.storage.CoordinatedWrite;
import coterie.storage.version.Content;
import org.junit.jupiter.api.Test;

/** How a replica makes a damaged record trustworthy again, where it cannot. */
class RecordRecoveryTest {

    private static final long PAUSE_MILLIS = RecordRecovery.PAUSE_NANOS / 1_000_000;

    @Test
    void oneThatFailedIsNotBegunAgainWithEveryRead() {
        ShardFixture stage = new ShardFixture(3, 8);
        Key key = ShardFixture.key(1);
        stage.store(stage.one(), key, ShardFixture.written(1));
        stage.restartOne(); // what is in the log goes into the tables, where it can rot
        assertThat(stage.diskOfOne().corrupt(stage.ring().partitioner().of(key), key)).isTrue();
        stage.distort(message ->
                message instanceof PeerReply.ReadReply held
                        ? new PeerReply.Refused(
                                held.id(), ShardFixture.EPOCH, PeerReply.Reason.OVERLOADED)
                        : message);

        readAtOne(stage, key, 10);
        assertThat(stage.saidTo(ShardFixture.TWO, PeerRequest.Read.class)).hasSize(1);
        stage.pass(PAUSE_MILLIS);
        readAtOne(stage, key, 1);
        assertThat(stage.saidTo(ShardFixture.TWO, PeerRequest.Read.class)).hasSize(2);
    }

    private static void readAtOne(ShardFixture stage, Key key, int times) {
        for (int i = 0; i < times; i++) {
            stage.one()
                    .shard()
                    .serve(
                            ShardFixture.TWO,
                            PeerRequest.Read.ofAll(i + 1, ShardFixture.EPOCH, key));
            stage.pass(20);
        }
    }

    @Test
    void aLargeRecordIsVerifiedOnlyWhenTheNodeHasRoomForIt() {
        ShardFixture stage = new ShardFixture(2, 8);
        Key key = ShardFixture.key(1);
        Content large = new Content("t", new byte[1 << 20]);
        stage.two()
                .engine()
                .update(
                        key,
                        new CoordinatedWrite(null, large, 0, 2, NodeSettings.DEFAULT.siblings()),
                        _ -> {});
        stage.store(stage.one(), key, ShardFixture.written(1));
        stage.restartOne();
        assertThat(stage.diskOfOne().corrupt(stage.ring().partitioner().of(key), key)).isTrue();
        Runnable free = NoRoom.in(stage.one().node());

        readAtOne(stage, key, 3);
        assertThat(stage.count(Event.KEY_VERIFIED)).isZero();

        free.run();
        stage.pass(PAUSE_MILLIS);
        readAtOne(stage, key, 3);
        assertThat(stage.count(Event.KEY_VERIFIED)).isPositive();
    }
}
