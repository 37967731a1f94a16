package coterie.dynamodb.store;

import coterie.cluster.environment.BackgroundBudget;
import coterie.cluster.environment.Environment;
import coterie.storage.Mailbox;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A sequence of tasks, with its clock. Tasks run one at a time and in order: on an event loop, or
 * on a worker thread during {@link Offloading}.
 */
public final class Loop {
    static final long MILLI = 1_000_000;
    static final long SECOND = 1_000 * MILLI;

    final NodeServices node;

    private final Environment environment;
    private final Mailbox mailbox;
    private final Offloading offloading;
    private final Executor worker;

    /** Only the event loop increments it, so that thread may run a task whenever it is 0. */
    private final AtomicInteger workerTasks = new AtomicInteger();

    private @Nullable RandomGenerator workerRandom;

    public Loop(
            NodeServices node, Environment environment, Mailbox mailbox, Offloading offloading) {
        this.node = node;
        this.environment = environment;
        this.mailbox = mailbox;
        this.offloading = offloading;
        this.worker = offloading.newWorker();
    }

    /** Another loop with its own worker, which shares this loop's thread. */
    Loop newSpare() {
        return new Loop(node, environment, mailbox, offloading);
    }

    /** Runs the task on this loop. Any thread may call it. */
    public void post(Runnable task) {
        mailbox.post(() -> dispatch(task));
    }

    /** Like {@link #post(Runnable)}, for a task that may process this many bytes of items. */
    void post(long bytes, Runnable task) {
        if (!Offloading.isLarge(bytes)) {
            post(task);
            return;
        }
        mailbox.post(() -> {
            offloading.extend(nanos());
            dispatch(task);
        });
    }

    /** Whether the worker has unfinished tasks. Any thread may call it. */
    public boolean isOnWorker() {
        return workerTasks.get() > 0;
    }

    private void dispatch(Runnable task) {
        if (!isOnWorker() && !offloading.isActive(nanos())) {
            task.run();
            return;
        }
        if (workerRandom == null) {
            workerRandom = new SplittableRandom(environment.random().nextLong());
        }
        workerTasks.incrementAndGet();
        worker.execute(() -> {
            try {
                task.run();
            } catch (RuntimeException | Error failure) {
                // As fatal as it would have been on the event loop.
                mailbox.post(() -> {
                    throw failure;
                });
            } finally {
                workerTasks.decrementAndGet();
            }
        });
    }

    /** Timers and the background budget are confined to the event loop. */
    private void runOnEventLoop(Runnable action) {
        if (isOnWorker()) {
            mailbox.post(action);
        } else {
            action.run();
        }
    }

    long nanos() {
        return environment.nanos();
    }

    public long wallMillis() {
        return environment.wallMillis();
    }

    /** A generator for the current task only. */
    public RandomGenerator random() {
        return isOnWorker() ? Objects.requireNonNull(workerRandom) : environment.random();
    }

    void schedule(long nanos, Runnable task) {
        runOnEventLoop(() -> environment.schedule(nanos, () -> dispatch(task)));
    }

    void scheduleAligned(long periodNanos, Runnable task) {
        runOnEventLoop(() -> environment.scheduleAligned(periodNanos, () -> dispatch(task)));
    }

    CompletableFuture<Void> delay(long nanos) {
        if (nanos <= 0) {
            return Futures.done();
        }
        CompletableFuture<Void> elapsed = new CompletableFuture<>();
        schedule(nanos, () -> elapsed.complete(null));
        return elapsed;
    }

    /**
     * Spends from the background budget, and waits for the returned time. Only for a node's first
     * loop.
     */
    CompletableFuture<Void> throttle(ToLongFunction<BackgroundBudget> spend) {
        if (!isOnWorker()) {
            return delay(spend.applyAsLong(node.backgroundBudget()));
        }
        CompletableFuture<Long> pause = new CompletableFuture<>();
        mailbox.post(() -> {
            long nanos = spend.applyAsLong(node.backgroundBudget());
            dispatch(() -> pause.complete(nanos));
        });
        return pause.thenCompose(this::delay);
    }
}
