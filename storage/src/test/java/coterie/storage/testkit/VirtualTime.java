package coterie.storage.testkit;

import java.util.PriorityQueue;

/**
 * An event queue with a virtual clock, which stands still during a task and then jumps to the next.
 * Tasks that are due at the same time run in the order in which they were scheduled.
 */
public final class VirtualTime {

    public static final long MILLI = 1_000_000;

    public static final long START_WALL_MILLIS = 1_795_000_000_000L;

    private final PriorityQueue<ScheduledTask> queue = new PriorityQueue<>();
    private long nowNanos;
    private long sequence;
    private long wallOriginMillis = START_WALL_MILLIS;

    private record ScheduledTask(long atNanos, long sequence, Runnable task)
            implements Comparable<ScheduledTask> {

        @Override
        public int compareTo(ScheduledTask other) {
            int byTime = Long.compare(atNanos, other.atNanos);
            return byTime != 0 ? byTime : Long.compare(sequence, other.sequence);
        }
    }

    /** Nanoseconds since the beginning. */
    public long nanos() {
        return nowNanos;
    }

    public long wallMillis() {
        return wallOriginMillis + nowNanos / MILLI;
    }

    public void jumpWallClock(long millis) {
        wallOriginMillis += millis;
    }

    /** How many tasks were ever scheduled. */
    public long scheduledCount() {
        return sequence;
    }

    public void schedule(long delayNanos, Runnable task) {
        if (delayNanos < 0) {
            throw new IllegalArgumentException("negative delay: " + delayNanos + " ns");
        }
        queue.add(new ScheduledTask(nowNanos + delayNanos, sequence++, task));
    }

    /** Runs the next task. Returns false if there is none. */
    public boolean step() {
        ScheduledTask next = queue.poll();
        if (next != null) {
            nowNanos = next.atNanos;
            next.task.run();
        }
        return next != null;
    }

    /**
     * Runs the next task if it is due by the given time. Otherwise advances the clock to that time
     * and returns false.
     */
    public boolean step(long untilNanos) {
        if (!queue.isEmpty() && queue.element().atNanos <= untilNanos) {
            return step();
        }
        nowNanos = Math.max(nowNanos, untilNanos);
        return false;
    }

    /** Advances the clock, and runs all tasks that become due. */
    public void advanceNanos(long nanos) {
        long untilNanos = nowNanos + nanos;
        while (step(untilNanos)) {}
    }

    public void advanceMillis(long millis) {
        advanceNanos(millis * MILLI);
    }
}
