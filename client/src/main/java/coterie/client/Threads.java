package coterie.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The threads that all clients share. They are daemons, and end when they are idle. */
final class Threads {

    static final long IDLE_SECONDS = 10;

    private static final int PARALLELISM = Math.max(4, Runtime.getRuntime().availableProcessors());

    /**
     * Runs the application's callbacks. A callback may block on another future, because a
     * ForkJoinPool then adds a thread.
     */
    static final Executor CALLBACKS =
            new ForkJoinPool(
                    PARALLELISM, ForkJoinPool.defaultForkJoinWorkerThreadFactory, null, true);

    /**
     * Runs the internal tasks of the JDK's HTTP clients. Its queue stays short, because each
     * connection has only a few tasks.
     */
    static final Executor HTTP = httpPool();

    private static final ScheduledThreadPoolExecutor TIMER = timer();

    private Threads() {}

    static ThreadFactory daemonFactory(String name) {
        return task -> {
            Thread thread = new Thread(task, name);
            thread.setDaemon(true);
            return thread;
        };
    }

    private static ThreadPoolExecutor httpPool() {
        ThreadPoolExecutor pool =
                new ThreadPoolExecutor(
                        PARALLELISM,
                        PARALLELISM,
                        IDLE_SECONDS,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(),
                        daemonFactory("coterie-http"));
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    private static ScheduledThreadPoolExecutor timer() {
        ScheduledThreadPoolExecutor timer =
                new ScheduledThreadPoolExecutor(1, daemonFactory("coterie-timer"));
        timer.setRemoveOnCancelPolicy(true);
        timer.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true);
        return timer;
    }

    /** Runs a task after a delay. The task must not block. */
    static Future<?> schedule(Duration delay, Runnable task) {
        return TIMER.schedule(task, delay.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Completes after a delay, on a callback thread. */
    static CompletableFuture<Void> pause(Duration delay) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        var unused = schedule(delay, () -> CALLBACKS.execute(() -> done.complete(null)));
        return done;
    }
}
