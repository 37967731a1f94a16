package coterie.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(OS.LINUX)
@Tag("ci")
final class NodeThreadsTest {
    private static final long PID = ProcessHandle.current().pid();
    private static final Duration WORK = Duration.ofMillis(50);

    private static void work() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        while (threads.getCurrentThreadCpuTime() < WORK.toNanos()) {
            Thread.onSpinWait();
        }
    }

    private static ExecutorService worked(String name)
            throws ExecutionException, InterruptedException {
        ExecutorService thread =
                Executors.newSingleThreadExecutor(Thread.ofPlatform().name(name).factory());
        thread.submit(NodeThreadsTest::work).get();
        return thread;
    }

    @Test
    void theTimeOfANodeThatCameLaterIsLeftOutOfItsProcess()
            throws ExecutionException, InterruptedException {
        try (var _ = worked("shard-0-writer")) {
            NodeThreads staying = NodeThreads.of(PID);
            try (var _ = worked("shard-1-writer");
                    var _ = worked("of no node")) {
                NodeThreads returned = NodeThreads.of(PID).since(staying);
                CpuTime all = CpuTime.ofThisProcess();

                Duration without = new CpuTime(all.pids(), returned::used).used().orElseThrow();

                assertThat(returned.tasks()).hasSize(1);
                assertThat(returned.used()).isBetween(WORK, WORK.multipliedBy(2));
                assertThat(all.used().orElseThrow().minus(without)).isGreaterThanOrEqualTo(WORK);
            }
        }
    }
}
