package coterie.benchmarks.quorums;

import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Delays messages on a dedicated thread. An event loop's timers have a resolution of 1 ms, and the
 * delays can be as short as a quarter of that.
 */
final class DelayScheduler implements AutoCloseable {

    private final ScheduledThreadPoolExecutor timer;

    DelayScheduler() {
        timer =
                new ScheduledThreadPoolExecutor(
                        1, task -> Thread.ofPlatform().daemon().name("delay-line").unstarted(task));
        timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        timer.setRemoveOnCancelPolicy(true);
    }

    /**
     * Runs the task on the scheduler's thread after the delay. The task must only hand work to
     * another thread.
     */
    void schedule(long nanos, Runnable task) {
        var _ = timer.schedule(task, nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
