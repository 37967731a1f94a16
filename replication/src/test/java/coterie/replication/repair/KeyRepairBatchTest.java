package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.ShardFixture;
import coterie.replication.shard.Event;
import coterie.replication.transport.message.PeerRequest;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.Test;

/** How many keys are in progress at a time, since their records share a backlog with requests. */
class KeyRepairBatchTest {

    private static final long LATE_MILLIS = 100;
    private static final int SMALL = 8;
    private static final int LARGE = 1 << 20;

    private final ShardFixture stage = new ShardFixture(2, 8);

    @Test
    void largeRecordsOfThePeerComeFewAtATime() {
        assertThat(maxAtATime(stage.two(), 24, _ -> LARGE)).isEqualTo(4);
    }

    @Test
    void largeRecordsOfItsOwnGoFewAtATime() {
        assertThat(maxAtATime(stage.one(), 24, _ -> LARGE)).isEqualTo(4);
    }

    @Test
    void aRecordThatIsLargerThanTheWindowGoesAlone() {
        assertThat(maxAtATime(stage.two(), 3, _ -> 5 * LARGE)).isEqualTo(1);
    }

    @Test
    void smallRecordsAmongLargeOnesLetFewMoreGo() {
        assertThat(maxAtATime(stage.two(), 48, i -> i % 2 == 0 ? SMALL : LARGE)).isBetween(4L, 6L);
    }

    @Test
    void smallRecordsGoManyAtATimeAlsoAfterALargeOne() {
        assertThat(maxAtATime(stage.two(), 300, i -> i == 0 ? LARGE : SMALL)).isEqualTo(64);
    }

    /** Repairs keys that one node alone holds, with values of so many bytes by their place. */
    private long maxAtATime(ShardFixture.Actors holder, int count, IntUnaryOperator bytes) {
        List<Key> keys = stage.keysOf(PartitionId.of(0), count);
        for (int i = 0; i < count; i++) {
            Content value = new Content("text/plain", new byte[bytes.applyAsInt(i)]);
            stage.store(holder, keys.get(i), ShardFixture.written(1, value));
        }
        stage.delayTwo(LATE_MILLIS);
        List<KeyRepairBatch> ended = new ArrayList<>();

        new KeyRepairBatch(stage.one().repair(), ShardFixture.TWO, keys, ended::add).start();
        long most = 0;
        for (int step = 0; step < 200; step++) {
            long asked = stage.said(ShardFixture.ONE, PeerRequest.Read.class).size();
            most = Math.max(most, asked - stage.count(Event.KEY_REPAIRED));
            stage.pass(LATE_MILLIS / 2);
        }

        assertThat(ended).extracting(KeyRepairBatch::repaired).containsExactly(count);
        return most;
    }
}
