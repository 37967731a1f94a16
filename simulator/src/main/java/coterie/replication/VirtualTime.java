package coterie.replication;

import coterie.replication.shard.Environment;
import coterie.storage.Mailbox;
import coterie.storage.core.SimulatedShard;
import coterie.storage.core.SimulatedShard.Delay;
import java.util.PriorityQueue;
import java.util.random.RandomGenerator;

/**
 * Time that passes only when a test lets it. What is due at the same time happens in the order in
 * which it was asked for.
 */
public final class VirtualTime {

    public static final long MILLI = 1_000_000;

    /** What the wall clocks say at the beginning. */
    static final long WALL_MILLIS = 1_795_000_000_000L;

    private final PriorityQueue<Due> due = new PriorityQueue<>();
    private long nowNanos;
    private long order;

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

    long wallMillis() {
        return WALL_MILLIS + nowNanos / MILLI;
    }

    /** How many tasks were ever asked for. */
    long planned() {
        return order;
    }

    /** Has the task run after so long. */
    public void later(long nanos, Runnable task) {
        due.add(new Due(nowNanos + nanos, order++, task));
    }

    /** The same, unless it is cancelled before. */
    public Environment.Timer after(long nanos, Runnable task) {
        boolean[] cancelled = new boolean[1];
        later(
                nanos,
                () -> {
                    if (!cancelled[0]) {
                        task.run();
                    }
                });
        return () -> cancelled[0] = true;
    }

    /** A world for a shard that lives in this time. */
    SimulatedShard.World world(
            Mailbox mailbox, Delay delay, long syncNanos, RandomGenerator random) {
        return new SimulatedShard.World(
                mailbox, delay, this::nanos, this::wallMillis, () -> syncNanos, random);
    }

    /** Lets time pass. */
    public void pass(long millis) {
        long untilNanos = nowNanos + millis * MILLI;
        for (Due next = due.peek(); next != null && next.atNanos <= untilNanos; next = due.peek()) {
            due.remove();
            nowNanos = next.atNanos;
            next.task.run();
        }
        nowNanos = untilNanos;
    }
}
