package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.Stage;
import coterie.replication.message.Request;
import coterie.replication.shard.Event;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How many keys are under way at a time, since their records share a backlog with requests. */
class KeyRepairsTest {

    private static final long LATE_MILLIS = 100;

    private final Stage stage = new Stage(2, 8);

    @ParameterizedTest
    @CsvSource({
        "8, 200, 64, true",
        "1000000, 12, 4, true",
        "1000000, 12, 4, false",
        "5000000, 3, 1, true"
    })
    void theLargerTheRecordsTheFewerAtATime(int bytes, int count, long most, boolean atPeer) {
        List<Key> keys = stage.keysOf(PartitionId.of(0), count);
        Content value = new Content("text/plain", new byte[bytes]);
        for (Key key : keys) {
            stage.store(atPeer ? stage.two() : stage.one(), key, Stage.written(1, value));
        }
        stage.delayTwo(LATE_MILLIS);
        List<KeyRepairs> ended = new ArrayList<>();

        new KeyRepairs(stage.one().repair(), Stage.TWO, keys, ended::add).start();
        long atATime = 0;
        for (int step = 0; step < 200; step++) {
            long asked = stage.said(Stage.ONE, Request.Read.class).size();
            atATime = Math.max(atATime, asked - stage.count(Event.KEY_REPAIRED));
            stage.pass(LATE_MILLIS / 2);
        }

        assertThat(ended).extracting(KeyRepairs::repaired).containsExactly(count);
        assertThat(atATime).isEqualTo(most);
    }
}
