package coterie.cluster.environment;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The timers of one operation. Only the earliest is set on the event loop, because most requests
 * end before it.
 */
public final class OperationTimers {
    private final Environment environment;
    private @Nullable Entry first;
    private Environment.@Nullable Timer timerOfFirst;

    /** A cancelled entry keeps its place, so that cancelling sets no other timer. */
    private static final class Entry implements Environment.Timer {
        private final long dueNanos;
        private Runnable task;
        private @Nullable Entry next;

        Entry(long dueNanos, Runnable task) {
            this.dueNanos = dueNanos;
            this.task = task;
        }

        @Override
        public void cancel() {
            task = () -> {};
        }
    }

    public OperationTimers(Environment environment) {
        this.environment = environment;
    }

    /**
     * Schedules a task. Tasks with the same due time run in the order of these calls. Callers
     * should add the earliest task first, because adding an earlier one resets the event loop's
     * timer.
     */
    public Environment.Timer schedule(long delayNanos, Runnable task) {
        Entry added = new Entry(environment.nanos() + delayNanos, task);
        if (first == null || added.dueNanos - first.dueNanos < 0) {
            added.next = first;
            cancelAll();
            first = added;
            timerOfFirst = environment.schedule(delayNanos, this::runFirst);
            return added;
        }
        Entry previous = first;
        while (previous.next != null && previous.next.dueNanos - added.dueNanos <= 0) {
            previous = previous.next;
        }
        added.next = previous.next;
        previous.next = added;
        return added;
    }

    private void runFirst() {
        Entry due = Objects.requireNonNull(first);
        first = due.next;
        timerOfFirst =
                first == null
                        ? null
                        : environment.schedule(
                                Math.max(0, first.dueNanos - environment.nanos()), this::runFirst);
        due.task.run();
    }

    public void cancelAll() {
        if (timerOfFirst != null) {
            timerOfFirst.cancel();
        }
        timerOfFirst = null;
        first = null;
    }
}
