package coterie.cluster.environment;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.testkit.FakeEnvironment;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class OperationTimersTest {
    private final VirtualTime time = new VirtualTime();
    private final FakeEnvironment environment = new FakeEnvironment(time);
    private final OperationTimers timers = new OperationTimers(environment);
    private final long startNanos = environment.nanos();
    private final List<String> runs = new ArrayList<>();

    private Environment.Timer schedule(String name, long delayNanos) {
        return timers.schedule(
                delayNanos, () -> runs.add(name + "@" + (environment.nanos() - startNanos)));
    }

    @Test
    void tasksRunAtTheirTimesWhateverTheOrderOfTheCalls() {
        schedule("c", 30);
        schedule("a", 10);
        schedule("d", 30);
        schedule("cancelled", 5).cancel();
        timers.schedule(15, () -> schedule("b", 5));

        time.advanceNanos(100);

        assertThat(runs).containsExactly("a@10", "b@20", "c@30", "d@30");
    }

    @Test
    void aTaskThatEndsTheOperationCancelsEvenThoseThatAreDue() {
        timers.schedule(10, timers::cancelAll);
        schedule("a", 10);
        schedule("b", 20);

        time.advanceNanos(100);

        assertThat(runs).isEmpty();
        assertThat(environment.timersFired()).isOne();
    }
}
