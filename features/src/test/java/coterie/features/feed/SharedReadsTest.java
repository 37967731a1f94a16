package coterie.features.feed;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/** Counts the reads that concurrent callers cause. */
class SharedReadsTest {
    private final SharedReads<String, Integer> reads = new SharedReads<>();
    private final Queue<Runnable> inFlight = new ArrayDeque<>();
    private final List<Long> timeouts = new ArrayList<>();
    private final List<Integer> results = new ArrayList<>();
    private int stored;

    private void read(String key, long timeout) {
        reads.read(
                key,
                timeout,
                listener -> {
                    int seen = stored;
                    timeouts.add(timeout);
                    inFlight.add(() -> listener.accept(seen));
                },
                (result, _) -> results.add(result));
    }

    private void finishReads() {
        while (!inFlight.isEmpty()) {
            inFlight.remove().run();
        }
    }

    @Test
    void callersShareALaterReadWithTheLongestTimeout() {
        read("a", 1);
        stored = 1;
        read("a", 2);
        read("a", 4);
        read("a", 3);
        finishReads();
        assertThat(results).containsExactly(0, 1, 1, 1);
        assertThat(timeouts).containsExactly(1L, 4L);
    }

    @Test
    void onlyAnEqualReadInFlightDelaysARead() {
        read("a", 1);
        finishReads();
        read("a", 1);
        read("b", 1);
        assertThat(inFlight).hasSize(2);
    }

    @Test
    void fullGroupsStartWithoutWaiting() {
        for (int i = 0; i < 400; i++) {
            read("a", 1);
        }
        assertThat(inFlight).hasSize(1 + 399 / SharedReads.MAX_CALLERS);
        finishReads();
        assertThat(results).hasSize(400);
        assertThat(timeouts).hasSize(8);
    }
}
