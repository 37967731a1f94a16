package coterie.dynamodb.store;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Decides when a node's {@link Loop}s run on worker threads. Parsing, evaluating and printing large
 * items takes up to seconds, which would stall a shard. For small items, the change of thread would
 * cost more than the work.
 *
 * <p>Requests share queues and futures, so the work of one may run in a task of another, on any
 * loop. All loops therefore move, for as long as the large request can last. Thread-safe.
 */
public final class Offloading {
    /** Even as tiny values, this many bytes take only milliseconds. */
    private static final int MAX_INLINE_BYTES = 32 << 10;

    private final Supplier<Executor> workers;
    private final AtomicLong untilNanos = new AtomicLong(Long.MIN_VALUE);

    /**
     * @param workers creates an executor that runs its tasks one at a time, in order
     */
    public Offloading(Supplier<Executor> workers) {
        this.workers = workers;
    }

    Executor newWorker() {
        return workers.get();
    }

    static boolean isLarge(long bytes) {
        return bytes > MAX_INLINE_BYTES;
    }

    void extend(long nowNanos) {
        untilNanos.accumulateAndGet(nowNanos + Scope.TIMEOUT_NANOS, Math::max);
    }

    boolean isActive(long nowNanos) {
        return nowNanos < untilNanos.get();
    }
}
