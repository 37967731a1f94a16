package coterie.client;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Runs the function of a blocking call on the thread that waits, where it delays nobody else. */
final class CallingThread {

    private CallingThread() {}

    /**
     * Starts an operation, and runs its tasks until it is done or the thread is interrupted. The
     * operation has one task at a time.
     */
    static <T extends @Nullable Object> CompletableFuture<T> run(
            Function<Executor, CompletableFuture<T>> operation) {
        BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
        CompletableFuture<T> result = operation.apply(tasks::add);
        var _ = result.whenComplete((value, failure) -> tasks.add(() -> {}));
        try {
            while (!result.isDone()) {
                tasks.take().run();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return result;
    }
}
