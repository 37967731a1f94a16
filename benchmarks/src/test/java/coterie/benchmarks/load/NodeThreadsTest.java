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
import org.junit.jupiter.api.parallel.Isolated;

@EnabledOnOs(OS.LINUX)
@Tag("ci")
@Isolated("inspects the JVM's threads")
final class NodeThreadsTest {
    private static final long PID = ProcessHandle.current().pid();
    private static final Duration BUSY_TIME = Duration.ofMillis(50);

    private static void burnCpu() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        while (threads.getCurrentThreadCpuTime() < BUSY_TIME.toNanos()) {
            Thread.onSpinWait();
        }
    }

    private static ExecutorService threadAfterBurningCpu(String name)
            throws ExecutionException, InterruptedException {
        ExecutorService thread =
                Executors.newSingleThreadExecutor(Thread.ofPlatform().name(name).factory());
        thread.submit(NodeThreadsTest::burnCpu).get();
        return thread;
    }

    @Test
    void cpuTimeExcludesThreadsOfNodeThatStartedLater()
            throws ExecutionException, InterruptedException {
        try (var _ = threadAfterBurningCpu("shard-0-writer")) {
            NodeThreads earlierThreads = NodeThreads.of(PID);
            try (var _ = threadAfterBurningCpu("shard-1-writer");
                    var _ = threadAfterBurningCpu("unrelated")) {
                NodeThreads newThreads = NodeThreads.of(PID).startedSince(earlierThreads);
                CpuTimeReader process = CpuTimeReader.ofThisProcess();

                Duration withoutNewThreads =
                        new CpuTimeReader(process.pids(), newThreads::cpuTime)
                                .totalCpuTime()
                                .orElseThrow();

                assertThat(newThreads.tasks()).hasSize(1);
                assertThat(newThreads.cpuTime()).isBetween(BUSY_TIME, BUSY_TIME.multipliedBy(2));
                assertThat(process.totalCpuTime().orElseThrow().minus(withoutNewThreads))
                        .isGreaterThanOrEqualTo(BUSY_TIME);
            }
        }
    }
}
