package coterie.cluster.environment;

import coterie.cluster.message.Message;
import coterie.ring.NodeId;
import java.util.random.RandomGenerator;

/**
 * The clock, timers, randomness and network that a shard's components use. Vert.x and the operating
 * system implement it in production. The simulator uses a virtual clock and a seeded network.
 *
 * <p>Each shard has its own. It is used only on the shard's mailbox, where its timers also fire.
 */
public interface Environment {

    /**
     * A monotonic clock in nanoseconds from an arbitrary origin, which keeps running while the
     * machine sleeps. Only the two clocks are thread-safe.
     */
    long nanos();

    /**
     * The wall clock in milliseconds since 1970. It may jump, so expiry uses {@link ClusterClock}
     * instead.
     */
    long wallMillis();

    RandomGenerator random();

    /**
     * Sends a message, which may be lost, duplicated or reordered. A message to this node itself
     * goes to the responsible shard, and never arrives before this call returns.
     */
    void send(NodeId to, Message message);

    /** Whether the peer's send queue is so full that a large message would be dropped. */
    default boolean isCongested(NodeId peer) {
        return false;
    }

    /** Runs the task once after the delay, unless it is cancelled first. */
    Timer schedule(long delayNanos, Runnable task);

    /**
     * Runs the task once, when the clock next reaches a multiple of the period. This lets periodic
     * tasks share wake-ups, which cost an idle node more than the tasks do.
     */
    default Timer scheduleAligned(long periodNanos, Runnable task) {
        long delayNanos = periodNanos - Math.floorMod(nanos(), periodNanos);
        // A timer that fired slightly early would otherwise run its task twice in one period.
        return schedule(
                delayNanos < periodNanos / 10 ? delayNanos + periodNanos : delayNanos, task);
    }

    /** A scheduled task. */
    interface Timer {

        /** Cancels the task. Does nothing if it has already run. */
        void cancel();
    }
}
