package coterie.http.edge;

import coterie.node.admission.FairShares;
import io.netty.util.concurrent.EventExecutor;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/**
 * Measures how long a task waits for the busiest event loop, by how late a timer on each one fires.
 * The timers run only while they are needed, so an idle node does not wake up. Thread-safe.
 */
final class LoopDelay {

    private final List<Probe> probes;
    private final BooleanSupplier isNeeded;
    private final LongConsumer listener;

    /**
     * @param listener receives the delay in nanoseconds, on each loop once per tick
     */
    LoopDelay(List<EventExecutor> loops, BooleanSupplier isNeeded, LongConsumer listener) {
        this.probes = loops.stream().map(Probe::new).toList();
        this.isNeeded = isNeeded;
        this.listener = listener;
    }

    /** Must be called whenever the measurement has become needed. */
    void start() {
        probes.forEach(Probe::start);
    }

    private final class Probe {
        private final EventExecutor loop;
        private final AtomicBoolean isScheduled = new AtomicBoolean();
        private volatile long dueNanos = System.nanoTime();
        private volatile long lateNanos;

        Probe(EventExecutor loop) {
            this.loop = loop;
        }

        void start() {
            if (!isScheduled.get()) {
                dueNanos = System.nanoTime() + FairShares.TICK_NANOS;
                if (isScheduled.compareAndSet(false, true)) {
                    schedule();
                }
            }
        }

        private void schedule() {
            try {
                var _ = loop.schedule(this::fire, FairShares.TICK_NANOS, TimeUnit.NANOSECONDS);
            } catch (RejectedExecutionException _) {
                // The node is stopping.
            }
        }

        private void fire() {
            long nowNanos = System.nanoTime();
            lateNanos = nowNanos - dueNanos;
            long delayNanos = 0;
            for (Probe probe : probes) {
                delayNanos = Math.max(delayNanos, probe.delayNanos(nowNanos));
            }
            isScheduled.set(false);
            if (isNeeded.getAsBoolean()) {
                start();
            }
            listener.accept(delayNanos);
        }

        /** A loop that is stuck reports nothing, so its overdue timer counts. */
        private long delayNanos(long nowNanos) {
            return isScheduled.get() ? Math.max(lateNanos, nowNanos - dueNanos) : 0;
        }
    }
}
