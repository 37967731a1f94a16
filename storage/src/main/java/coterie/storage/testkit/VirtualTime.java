package coterie.storage.testkit;

import java.util.PriorityQueue;

/**
 * An event queue with a virtual clock, which stands still during a task and then jumps to the next.
 * Tasks that are due at the same time run in the order in which they were scheduled.
 */
public final class VirtualTime {

    public static final long MILLI = 1_000_000;

    /** What the wall clocks say at the beginning. */
    public static final long WALL_MILLIS = 1_795_000_000_000L;

    private final PriorityQueue<Due> due = new PriorityQueue<>();
    private long nowNanos;
    private long order;
    private long wallOriginMillis = WALL_MILLIS;

    private record Due(long atNanos, long order, Runnable task) implements Comparable<Due> {

        @Override
        public int compareTo(Due other) {
            int byTime = Long.compare(atNanos, other.atNanos);
            return byTime != 0 ? byTime : Long.compare(order, other.order);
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
    public long planned() {
        return order;
    }

    /** Schedules a task. */
    public void later(long delayNanos, Runnable task) {
        if (delayNanos < 0) {
            throw new IllegalArgumentException("a delay of " + delayNanos + " ns");
        }
        due.add(new Due(nowNanos + delayNanos, order++, task));
    }

    /** Runs the next task. Returns false if there is none. */
    public boolean step() {
        Due next = due.poll();
        if (next != null) {
            nowNanos = next.atNanos;
            next.task.run();
        }
        return next != null;
    }

    /**
     * Runs the next task if it is due by then. Otherwise moves the clock there and returns false.
     */
    public boolean step(long untilNanos) {
        if (!due.isEmpty() && due.element().atNanos <= untilNanos) {
            return step();
        }
        nowNanos = Math.max(nowNanos, untilNanos);
        return false;
    }

    /** Lets so many nanoseconds pass. */
    public void advance(long nanos) {
        long untilNanos = nowNanos + nanos;
        while (step(untilNanos)) {}
    }

    /** Lets so many milliseconds pass. */
    public void pass(long millis) {
        advance(millis * MILLI);
    }
}
