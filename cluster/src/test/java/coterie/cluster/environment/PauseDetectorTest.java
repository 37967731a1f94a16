package coterie.cluster.environment;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.testkit.FakeEnvironment;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PauseDetectorTest {

    private final VirtualTime time = new VirtualTime();
    private final FakeEnvironment environment = new FakeEnvironment(time);
    private final List<Event> events = new ArrayList<>();
    private final PauseDetector pauses = new PauseDetector(environment, events::add);

    @Test
    void inputIsSuspectOnlyDuringAPauseAndItsBacklog() {
        pauses.start();
        time.advanceNanos(20 * PauseDetector.TICK_NANOS);
        assertThat(mayHaveBacklog()).as("while idle").isFalse();

        environment.pause(PauseDetector.PAUSE_NANOS + 1);
        time.advanceNanos(PauseDetector.PAUSE_NANOS);
        assertThat(mayHaveBacklog()).as("before the next tick").isTrue();
        time.advanceNanos(PauseDetector.BACKLOG_NANOS);
        assertThat(mayHaveBacklog()).isTrue();
        time.advanceNanos(1);

        assertThat(mayHaveBacklog()).isFalse();
        assertThat(pauses.pauseCount()).isEqualTo(1);
        assertThat(events).containsExactly(Event.SHARD_PAUSED);
    }

    private boolean mayHaveBacklog() {
        return pauses.mayHaveBacklog(environment.nanos());
    }
}
