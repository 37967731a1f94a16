package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

class ShardThreadsTest {

    @Test
    void anUrgentReadOvertakesWaitingScansUnlessTheQueueIsFull() throws InterruptedException {
        ShardThreads threads =
                new ShardThreads(
                        Path.of("shard"),
                        Runnable::run,
                        new Semaphore(1),
                        () -> 0,
                        new SplittableRandom(1),
                        null);
        BlockingQueue<String> executionOrder = new LinkedBlockingQueue<>();
        Semaphore release = new Semaphore(0);
        threads.submitBackgroundRead(
                false,
                () -> {
                    executionOrder.add("running");
                    release.acquireUninterruptibly();
                });
        assertThat(executionOrder.take()).isEqualTo("running");
        for (int i = 1; i < ShardThreads.MAX_WAITING_READS; i++) {
            threads.submitBackgroundRead(false, () -> executionOrder.add("scan"));
        }

        assertThat(threads.submitBackgroundRead(true, () -> executionOrder.add("urgent"))).isTrue();
        assertThat(threads.submitBackgroundRead(true, () -> executionOrder.add("rejected")))
                .isFalse();
        release.release();

        assertThat(List.of(executionOrder.take(), executionOrder.take()))
                .containsExactly("urgent", "scan");
    }
}
