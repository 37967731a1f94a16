package coterie.cluster.environment;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.ShardFixture;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class JobQueueTest {

    private final ShardFixture fixture = new ShardFixture(2, 8);
    private final Map<Integer, Consumer<String>> started = new HashMap<>();
    private final List<String> results = new ArrayList<>();

    /** Jobs below 10 run until the test ends them. The others end at once. */
    private final JobQueue<Integer, String> jobs =
            new JobQueue<>(
                    fixture.n1().shard().context().environment(),
                    2,
                    (job, listener) -> {
                        if (job < 10) {
                            started.put(job, listener);
                        } else {
                            listener.accept("ended");
                        }
                    },
                    (job, result) -> results.add(job + " " + result));

    @Test
    void runsALimitedNumberOfJobsInOrderAndQueuesEachOnce() {
        List.of(1, 2, 3, 3, 4).forEach(jobs::add);
        assertThat(jobs.running()).containsExactly(1, 2);

        started.get(2).accept("ended");
        started.get(1).accept("failed");

        assertThat(results).containsExactly("2 ended", "1 failed");
        assertThat(jobs.running()).containsExactly(3, 4);
    }

    @Test
    void clearingDropsWaitingAndDelayedJobsAndTheResultsOfRunningOnes() {
        List.of(1, 2, 10).forEach(jobs::add);
        jobs.addAfter(1_000_000, 11);

        jobs.clear();
        jobs.addAfter(1_000_000, 12);
        started.get(1).accept("ended");
        fixture.advanceMillis(2);

        assertThat(results).containsExactly("12 ended");
    }

    @Test
    void manyJobsThatEndAtOnceDoNotOverflowTheStack() {
        IntStream.concat(IntStream.of(1, 2), IntStream.range(10, 50_010)).forEach(jobs::add);

        started.get(1).accept("ended");

        assertThat(results).hasSize(50_001);
    }
}
