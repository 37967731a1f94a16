package coterie.http.edge;

import coterie.vertx.VertxInternals;
import io.netty.channel.EventLoop;
import io.vertx.core.Context;
import io.vertx.core.WorkerExecutor;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Passes one event loop's jobs to worker threads, in order. A job counts as running until the loop
 * has taken its result, so that results cannot pile up in front of the loop's other tasks.
 *
 * <p>Confined to its event loop. The quotas of request and response bytes bound the queue.
 */
final class WorkQueue {
    /** No further job starts while the running ones have this many bytes. */
    static final int MAX_RUNNING_BYTES = 2 << 20;

    private static final ThreadLocal<WorkQueue> OF_LOOP = new ThreadLocal<>();

    private final Executor workers;
    private final Executor loop;
    private final Queue<Job> waiting = new ArrayDeque<>();
    private long runningBytes;

    private record Job(long bytes, Supplier<Runnable> work) {}

    WorkQueue(Executor workers, Executor loop) {
        this.workers = workers;
        this.loop = loop;
    }

    /** Must be called on the context's event loop. */
    static WorkQueue of(Context context) {
        WorkQueue queue = OF_LOOP.get();
        if (queue == null) {
            WorkerExecutor workers =
                    context.owner()
                            .createSharedWorkerExecutor(
                                    "large-requests", Runtime.getRuntime().availableProcessors());
            EventLoop loop = VertxInternals.eventLoop(context);
            // Unlike a plain task, a timer lets the loop poll its sockets between two results.
            queue =
                    new WorkQueue(
                            task -> workers.executeBlocking(Executors.callable(task), false),
                            task -> {
                                var _ = loop.schedule(task, 1, TimeUnit.MICROSECONDS);
                            });
            OF_LOOP.set(queue);
        }
        return queue;
    }

    /**
     * @param work runs on a worker and returns the task for the event loop; neither may throw
     */
    void submit(long bytes, Supplier<Runnable> work) {
        // One job never fills the limit, so that smaller ones can pass it.
        waiting.add(new Job(Math.min(bytes, MAX_RUNNING_BYTES / 2), work));
        startJobs();
    }

    private void startJobs() {
        while (runningBytes < MAX_RUNNING_BYTES && !waiting.isEmpty()) {
            Job job = waiting.remove();
            runningBytes += job.bytes();
            workers.execute(() -> {
                Runnable result = job.work().get();
                loop.execute(() -> {
                    runningBytes -= job.bytes();
                    startJobs();
                    result.run();
                });
            });
        }
    }
}
