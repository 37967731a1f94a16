package coterie.benchmarks.endtoend;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntFunction;

/**
 * Keeps a number of requests in flight until it is closed. After a failure, a sender pauses for a
 * second, as {@code Retry-After} asks.
 */
final class Flood implements AutoCloseable {
    private static final Executor AFTER_PAUSE =
            CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS);

    private final int senders;
    private final IntFunction<CompletionStage<?>> send;
    private final AtomicInteger numbers = new AtomicInteger();
    private final LongAdder successes = new LongAdder();
    private final Semaphore stoppedSenders = new Semaphore(0);
    private volatile boolean isClosed;

    /**
     * @param send starts the request with this number
     */
    Flood(int senders, IntFunction<CompletionStage<?>> send) {
        this.senders = senders;
        this.send = send;
        for (int i = 0; i < senders; i++) {
            sendNext();
        }
    }

    private void sendNext() {
        if (isClosed) {
            stoppedSenders.release();
            return;
        }
        var _ =
                send.apply(numbers.getAndIncrement())
                        .whenComplete((_, failure) -> {
                            if (failure == null) {
                                successes.increment();
                                sendNext();
                            } else {
                                AFTER_PAUSE.execute(this::sendNext);
                            }
                        });
    }

    /** Waits for this long, and returns the successes per second meanwhile. */
    double measureRate(Duration duration) throws InterruptedException {
        long before = successes.sum();
        Thread.sleep(duration);
        return (successes.sum() - before) * 1e9 / duration.toNanos();
    }

    /** Waits for the requests in flight. */
    @Override
    public void close() {
        isClosed = true;
        stoppedSenders.acquireUninterruptibly(senders);
    }
}
