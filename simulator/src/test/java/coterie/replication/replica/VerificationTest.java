package coterie.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.Stage;
import coterie.replication.message.Reply;
import coterie.replication.message.Request;
import coterie.replication.shard.Event;
import coterie.replication.shard.NoRoom;
import coterie.replication.shard.NodeSettings;
import coterie.ring.Key;
import coterie.storage.CoordinatedWrite;
import coterie.storage.version.Content;
import org.junit.jupiter.api.Test;

/** How a replica makes a damaged record trustworthy again, where it cannot. */
class VerificationTest {

    private static final long PAUSE_MILLIS = Verification.PAUSE_NANOS / 1_000_000;

    @Test
    void oneThatFailedIsNotBegunAgainWithEveryRead() {
        Stage stage = new Stage(3, 8);
        Key key = Stage.key(1);
        stage.store(stage.one(), key, Stage.written(1));
        stage.restartOne(); // what is in the log goes into the tables, where it can rot
        assertThat(stage.diskOfOne().corrupt(stage.ring().partitioner().of(key), key)).isTrue();
        stage.distort(message ->
                message instanceof Reply.HeldReply held
                        ? new Reply.Refused(held.id(), Stage.EPOCH, Reply.Reason.OVERLOADED)
                        : message);

        readAtOne(stage, key, 10);
        assertThat(stage.saidTo(Stage.TWO, Request.Read.class)).hasSize(1);
        stage.pass(PAUSE_MILLIS);
        readAtOne(stage, key, 1);
        assertThat(stage.saidTo(Stage.TWO, Request.Read.class)).hasSize(2);
    }

    private static void readAtOne(Stage stage, Key key, int times) {
        for (int i = 0; i < times; i++) {
            stage.one().shard().serve(Stage.TWO, Request.Read.ofAll(i + 1, Stage.EPOCH, key));
            stage.pass(20);
        }
    }

    @Test
    void aLargeRecordIsVerifiedOnlyWhenTheNodeHasRoomForIt() {
        Stage stage = new Stage(2, 8);
        Key key = Stage.key(1);
        Content large = new Content("t", new byte[1 << 20]);
        stage.two()
                .engine()
                .update(
                        key,
                        new CoordinatedWrite(null, large, 0, 2, NodeSettings.DEFAULT.siblings()),
                        _ -> {});
        stage.store(stage.one(), key, Stage.written(1));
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
