package coterie.cluster.environment;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.testkit.FakeEnvironment;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class RepeatingTaskTest {

    private final VirtualTime time = new VirtualTime();
    private final List<Runnable> turns = new ArrayList<>();
    private boolean isNeeded = true;
    private final RepeatingTask task =
            new RepeatingTask(
                    new FakeEnvironment(time, new SplittableRandom(1), (_, _) -> {}),
                    10 * VirtualTime.MILLI,
                    () -> isNeeded,
                    turns::add);

    private int turnsAfter(long millis) {
        time.advanceMillis(millis);
        return turns.size();
    }

    @Test
    void turnsFollowAPauseNeverOverlapAndStopUntilTheyAreNeededAgain() {
        task.wake();
        assertThat(turnsAfter(9)).isZero();
        assertThat(turnsAfter(2)).isOne();
        task.wake();
        assertThat(turnsAfter(100)).isOne();

        turns.getLast().run();
        assertThat(turnsAfter(11)).isEqualTo(2);

        isNeeded = false;
        turns.getLast().run();
        task.wake();
        isNeeded = true;
        assertThat(turnsAfter(100)).isEqualTo(2);
        task.wake();
        assertThat(turnsAfter(11)).isEqualTo(3);
    }
}
