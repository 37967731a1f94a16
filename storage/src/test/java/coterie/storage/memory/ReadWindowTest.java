package coterie.storage.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Test;

class ReadWindowTest {
    private static final long LARGE_BYTES = HeapCost.ofArray(1 << 20);

    private final Quota quota = new Quota("bytes", 6 * LARGE_BYTES);
    private final Deque<LongConsumer> running = new ArrayDeque<>();

    private void submitTenReads() {
        ReadWindow window = new ReadWindow(quota);
        for (int i = 0; i < 10; i++) {
            window.submit(running::add);
        }
    }

    @Test
    void readsOfLargeValuesUseAtMostHalfTheQuota() {
        submitTenReads();

        for (int left = 10; left > 0; left--) {
            assertThat(running).hasSizeBetween(1, 4);
            assertThat(quota.used()).isLessThanOrEqualTo(quota.limit() / 2);
            running.remove().accept(LARGE_BYTES);
        }
        assertThat(running).isEmpty();
        assertThat(quota.used()).isZero();
    }

    @Test
    void underLoadOneSmallValueStartsAllOtherReads() {
        quota.forceAcquire(quota.limit());
        submitTenReads();
        assertThat(running).hasSize(1);

        running.remove().accept(100);

        assertThat(running).hasSize(9);
    }
}
