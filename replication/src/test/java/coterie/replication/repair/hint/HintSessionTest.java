package coterie.replication.repair.hint;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.ShardFixture;
import coterie.replication.shard.Event;
import coterie.replication.transport.message.WriteRequest;
import coterie.storage.SharedRecord;
import coterie.storage.Slot;
import coterie.storage.StoreHint;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How many hints are in progress at a time, and when their target counts as stuck. */
class HintSessionTest {

    private static final long LONGEST_MILLIS = HintSession.LONGEST_NANOS / 1_000_000;

    private final ShardFixture stage = new ShardFixture(2, 8);
    private final List<Boolean> wentWell = new ArrayList<>();

    private void deliver(int hints, int bytes) {
        Content value = new Content("text/plain", new byte[bytes]);
        StoreHint keep = new StoreHint(new SharedRecord(ShardFixture.written(1, value), 2), false);
        for (int i = 0; i < hints; i++) {
            stage.one()
                    .engine()
                    .update(new Slot.Hint(ShardFixture.TWO, ShardFixture.key(i)), keep, _ -> {});
            stage.pass(20);
        }
        new HintSession(stage.one().context(), ShardFixture.TWO, true, wentWell::add).start();
    }

    @ParameterizedTest
    @CsvSource({"8, 128", "1048576, 4"})
    void aSilentTargetIsSentOneWindowAndCountsAsStuck(int bytes, int most) {
        stage.distort(_ -> null);

        deliver(most + 8, bytes);
        stage.pass(LONGEST_MILLIS + 1);

        assertThat(stage.said(ShardFixture.ONE, WriteRequest.Deliver.class)).hasSize(most);
        assertThat(wentWell).containsExactly(false);
    }

    @Test
    void aSlowTargetDoesNotCountAsStuckThoughTheWindowIsFullAtTheEnd() {
        stage.delayTwo(LONGEST_MILLIS * 2 / 3);

        deliver(400, 8);
        stage.pass(LONGEST_MILLIS + 1);

        assertThat(stage.count(Event.HINT_DELIVERED)).isEqualTo(128);
        assertThat(stage.said(ShardFixture.ONE, WriteRequest.Deliver.class)).hasSize(256);
        assertThat(wentWell).containsExactly(true);
    }
}
