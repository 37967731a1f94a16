package coterie.http.edge;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/** The pacing of large jobs, with executors that the test runs by hand. */
class WorkQueueTest {
    private final Queue<Runnable> workers = new ArrayDeque<>();
    private final Queue<Runnable> loop = new ArrayDeque<>();
    private final WorkQueue queue = new WorkQueue(workers::add, loop::add);

    @Test
    void aJobOccupiesTheLimitUntilTheLoopTakesItsResult() {
        for (int i = 0; i < 5; i++) {
            queue.submit(WorkQueue.MAX_RUNNING_BYTES / 4, () -> () -> {});
        }
        workers.remove().run();
        assertThat(workers).hasSize(3);
        loop.remove().run();
        assertThat(workers).hasSize(4);
    }

    @Test
    void oneHugeJobDoesNotBlockOthers() {
        queue.submit(Integer.MAX_VALUE, () -> () -> {});
        queue.submit(1, () -> () -> {});
        assertThat(workers).hasSize(2);
    }
}
