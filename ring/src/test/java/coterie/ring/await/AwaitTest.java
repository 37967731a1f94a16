package coterie.ring.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class AwaitTest {

    @Test
    void pollsUntilTheConditionHolds() {
        AtomicInteger polls = new AtomicInteger();

        Await.until("the third poll", () -> polls.incrementAndGet() == 3);

        assertThat(polls).hasValue(3);
    }

    @Test
    void failsAtTheLimitAndNamesTheCondition() {
        assertThatThrownBy(() -> Await.until("n1 is ready", Duration.ofMillis(1), () -> false))
                .hasMessage("timed out waiting until n1 is ready");
    }

    @Test
    void interruptEndsTheWait() {
        Thread.currentThread().interrupt();

        assertThatThrownBy(() -> Await.until("n1 is ready", () -> false))
                .hasMessageStartingWith("interrupted");
        assertThat(Thread.interrupted()).isTrue();
    }
}
