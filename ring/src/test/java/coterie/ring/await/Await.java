package coterie.ring.await;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;

/** Waits for another thread or process without competing with it for the CPU. */
public final class Await {

    /**
     * The limit of every wait and timeout that only a failing test reaches. {@code
     * -Dtests.await.seconds} changes it.
     */
    public static final Duration LIMIT =
            Duration.ofSeconds(Long.getLong("tests.await.seconds", 180));

    public static final int LIMIT_MILLIS = Math.toIntExact(LIMIT.toMillis());

    private static final long MIN_PAUSE_NANOS = 50_000;
    private static final long MAX_PAUSE_NANOS = 100_000_000;

    /** A condition whose check may throw {@code E}. */
    public interface Condition<E extends Exception> {
        boolean holds() throws E;
    }

    private Await() {}

    /** Polls until the condition holds. */
    public static <E extends Exception> void until(String description, Condition<E> condition)
            throws E {
        until(description, LIMIT, condition);
    }

    static <E extends Exception> void until(
            String description, Duration limit, Condition<E> condition) throws E {
        long startNanos = System.nanoTime();
        while (!condition.holds()) {
            long waitedNanos = System.nanoTime() - startNanos;
            if (waitedNanos >= limit.toNanos()) {
                throw timedOut(description);
            }
            // Short waits end promptly, and long ones poll rarely.
            LockSupport.parkNanos(Math.clamp(waitedNanos / 2, MIN_PAUSE_NANOS, MAX_PAUSE_NANOS));
            if (Thread.currentThread().isInterrupted()) {
                throw new AssertionError("interrupted while waiting until " + description);
            }
        }
    }

    /** Returns the result, or throws the failure in a {@link CompletionException}. */
    public static <T> T result(Future<T> future) {
        try {
            return future.get(LIMIT_MILLIS, MILLISECONDS);
        } catch (TimeoutException e) {
            throw new AssertionError("timed out waiting for a result", e);
        } catch (ExecutionException e) {
            throw new CompletionException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    /** Removes and returns the next element. */
    public static <T> T next(BlockingQueue<T> queue) throws InterruptedException {
        T next = queue.poll(LIMIT_MILLIS, MILLISECONDS);
        if (next == null) {
            throw timedOut("the queue has an element");
        }
        return next;
    }

    public static void latch(CountDownLatch latch) {
        until("the latch opens", () -> latch.getCount() == 0);
    }

    /** Acquires one permit. */
    public static void permit(Semaphore semaphore) {
        until("a permit is available", semaphore::tryAcquire);
    }

    public static int exitStatus(Process process) {
        until("the process exits", () -> !process.isAlive());
        return process.exitValue();
    }

    private static AssertionError timedOut(String description) {
        return new AssertionError("timed out waiting until " + description);
    }
}
