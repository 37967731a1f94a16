package coterie.client;

import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** The threads that all clients share. They are daemons, and end when they are idle. */
final class Threads {

    static final long IDLE_SECONDS = 10;

    private static final int PARALLELISM = Math.max(4, Runtime.getRuntime().availableProcessors());

    static final int MAX_CALLBACK_THREADS = 512;

    /** Runs requests, whose number {@link Transport} limits, their blocking steps, and probes. */
    static final Executor REQUESTS =
            new ThreadPoolExecutor(
                    0,
                    Integer.MAX_VALUE,
                    IDLE_SECONDS,
                    TimeUnit.SECONDS,
                    new SynchronousQueue<>(),
                    daemonFactory("coterie-request"));

    private static final Executor CALLBACKS =
            new ThreadPoolExecutor(
                    0,
                    MAX_CALLBACK_THREADS,
                    IDLE_SECONDS,
                    TimeUnit.SECONDS,
                    new SynchronousQueue<>(),
                    daemonFactory("coterie-callback"));

    private static final Queue<Runnable> PENDING_CALLBACKS = new ConcurrentLinkedQueue<>();
    private static final AtomicBoolean IS_THREAD_REQUESTED = new AtomicBoolean();

    /**
     * Callbacks that wait for other requests cannot deadlock here, because a ForkJoinPool then adds
     * a thread.
     */
    private static final Executor EXCESS_CALLBACKS =
            new ForkJoinPool(
                    PARALLELISM, ForkJoinPool.defaultForkJoinWorkerThreadFactory, null, true);

    /**
     * Runs the internal tasks of the JDK's HTTPS clients. Its queue stays short, because each
     * connection has only a few tasks.
     */
    static final Executor HTTP = fixedPool("coterie-http", PARALLELISM);

    private static final ScheduledThreadPoolExecutor TIMER = timer();

    /** It affects only CPU time. */
    private static final long EARLIEST_TASK_MILLIS = 50;

    private static volatile Future<?> earliestTask = CompletableFuture.completedFuture(null);

    private Threads() {}

    static ThreadFactory daemonFactory(String name) {
        return task -> {
            Thread thread = new Thread(task, name);
            thread.setDaemon(true);
            return thread;
        };
    }

    static ThreadPoolExecutor fixedPool(String name, int threads) {
        ThreadPoolExecutor pool =
                new ThreadPoolExecutor(
                        threads,
                        threads,
                        IDLE_SECONDS,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(),
                        daemonFactory(name));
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

    /** Runs the application's code, which may block, so it gets a new thread if none is idle. */
    static void runCallback(Runnable task) {
        PENDING_CALLBACKS.add(task);
        requestCallbackThread();
    }

    /**
     * The results of a shared request arrive together, and waking a thread costs more than most
     * callbacks. So one thread is woken at a time, and those that are awake take further tasks.
     */
    private static void requestCallbackThread() {
        if (!PENDING_CALLBACKS.isEmpty() && IS_THREAD_REQUESTED.compareAndSet(false, true)) {
            try {
                CALLBACKS.execute(Threads::runPendingCallbacks);
            } catch (RejectedExecutionException | OutOfMemoryError noThread) {
                IS_THREAD_REQUESTED.set(false);
                for (Runnable task; (task = PENDING_CALLBACKS.poll()) != null; ) {
                    EXCESS_CALLBACKS.execute(task);
                }
            }
        }
    }

    private static void runPendingCallbacks() {
        IS_THREAD_REQUESTED.set(false);
        for (Runnable task; (task = PENDING_CALLBACKS.poll()) != null; ) {
            requestCallbackThread();
            task.run();
            // An interrupt that a callback has left must not reach the next one.
            var _ = Thread.interrupted();
        }
    }

    /** Runs a task after a delay. The task must not block. */
    static Future<?> schedule(Duration delay, Runnable task) {
        // A task that becomes the earliest wakes the timer's thread, as a queued request's may.
        // This
        // empty one is earlier, so the thread wakes once for many requests.
        if (earliestTask.isDone()) {
            earliestTask = TIMER.schedule(() -> {}, EARLIEST_TASK_MILLIS, TimeUnit.MILLISECONDS);
        }
        return TIMER.schedule(task, delay.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Like {@link #schedule}, but frees the task at once if {@code ended} completes first. */
    static void scheduleUnless(CompletableFuture<?> ended, Duration delay, Runnable task) {
        CompletableFuture<Void> due = new CompletableFuture<>();
        var _ = due.thenRun(task);
        Cancellation.propagate(ended, due);
        Future<?> timer = schedule(delay, () -> due.complete(null));
        var _ = due.whenComplete((_, _) -> timer.cancel(false));
    }

    /** Completes after a delay, on a callback thread. */
    static CompletableFuture<Void> pause(Duration delay) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        scheduleUnless(done, delay, () -> runCallback(() -> done.complete(null)));
        return done;
    }
}
