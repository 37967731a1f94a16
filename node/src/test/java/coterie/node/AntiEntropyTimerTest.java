package coterie.node;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.ShardFixture;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class AntiEntropyTimerTest {

    private final ShardFixture fixture = new ShardFixture(2, 8);
    private final List<Integer> rounds = new ArrayList<>();
    private final AntiEntropyTimer timer =
            new AntiEntropyTimer(fixture.n1().context(), rounds::add);

    @Test
    void aBacklogOfHintsSkipsOnlyEveryOtherPeriodicRound() {
        storeHints(AntiEntropyTimer.MIN_BACKLOG_HINTS);
        for (int expected : new int[] {0, 1, 1, 2}) {
            timer.onIntervalElapsed();
            assertThat(rounds).hasSize(expected);
        }
        assertThat(timer.startRound()).isEqualTo(3);
    }

    @Test
    void roundIsNotSkippedBelowHintBacklogThreshold() {
        storeHints(AntiEntropyTimer.MIN_BACKLOG_HINTS - 1);
        timer.onIntervalElapsed();
        assertThat(rounds).containsExactly(1);
    }

    private void storeHints(int count) {
        Content value = new Content("text/plain", new byte[8]);
        StoreHint hint =
                new StoreHint(
                        new ReplicatedRecord(ShardFixture.siblingsWithCounter(1, value), 2), false);
        for (int i = 0; i < count; i++) {
            fixture.n1()
                    .engine()
                    .update(new Slot.Hint(ShardFixture.N2, ShardFixture.key(i)), hint, _ -> {});
        }
        fixture.advanceMillis(100);
    }
}
