package coterie.replication;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.storage.SharedRecord;
import coterie.storage.Slot;
import coterie.storage.StoreHint;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class AntiEntropyTimerTest {

    private final ShardFixture fixture = new ShardFixture(2, 8);
    private final List<Integer> rounds = new ArrayList<>();
    private final AntiEntropyTimer timer =
            new AntiEntropyTimer(fixture.one().context(), rounds::add);

    @Test
    void aBacklogOfHintsSkipsOnlyEveryOtherPeriodicRound() {
        storeHints(AntiEntropyTimer.BACKLOG_HINTS);
        for (int expected : new int[] {0, 1, 1, 2}) {
            timer.intervalEnded();
            assertThat(rounds).hasSize(expected);
        }
        assertThat(timer.beginOne()).isEqualTo(3);
    }

    @Test
    void aFewHintsSkipNoRound() {
        storeHints(AntiEntropyTimer.BACKLOG_HINTS - 1);
        timer.intervalEnded();
        assertThat(rounds).containsExactly(1);
    }

    private void storeHints(int count) {
        Content value = new Content("text/plain", new byte[8]);
        StoreHint hint = new StoreHint(new SharedRecord(ShardFixture.written(1, value), 2), false);
        for (int i = 0; i < count; i++) {
            fixture.one()
                    .engine()
                    .update(new Slot.Hint(ShardFixture.TWO, ShardFixture.key(i)), hint, _ -> {});
        }
        fixture.pass(100);
    }
}
