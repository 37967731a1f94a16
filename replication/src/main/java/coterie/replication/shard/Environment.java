package coterie.replication.shard;

import coterie.replication.transport.message.Message;
import coterie.ring.NodeId;
import java.util.random.RandomGenerator;

/**
 * The clock, timers, randomness and network that a shard's roles use. Vert.x and the operating
 * system implement it in production. The simulator uses a virtual clock and a seeded network.
 *
 * <p>Each shard has its own. It is used only on the shard's mailbox, where its timers also fire.
 */
public interface Environment {

    /**
     * A monotonic clock in nanoseconds from an arbitrary origin, which goes on while the machine
     * sleeps. The one method that any thread may call.
     */
    long nanos();

    /**
     * The wall clock in milliseconds since 1970. It may jump, so expiry uses {@link ClusterClock}
     * instead.
     */
    long wallMillis();

    RandomGenerator random();

    /**
     * Sends a message, with no promise that it arrives, arrives once, or in order. A message to
     * this node itself goes to the shard that it concerns, and never arrives before this call
     * returns.
     */
    void send(NodeId to, Message message);

    /** Whether so much already waits for the peer that a large message would be dropped. */
    default boolean isCongested(NodeId peer) {
        return false;
    }

    /** Runs the task once after the delay, unless it is cancelled before. */
    Timer schedule(long delayNanos, Runnable task);

    /**
     * Runs the task once, when the clock next shows a multiple of the period. Tasks that recur so
     * share their wake-ups, which cost an idle node more than the tasks do.
     */
    default Timer scheduleAligned(long periodNanos, Runnable task) {
        long delayNanos = periodNanos - Math.floorMod(nanos(), periodNanos);
        // A timer that fired a little early would otherwise run its task twice for one beat.
        return schedule(
                delayNanos < periodNanos / 10 ? delayNanos + periodNanos : delayNanos, task);
    }

    /** A scheduled task. */
    interface Timer {

        /** Makes sure that the task does not run any more. Does nothing if it has run. */
        void cancel();
    }
}
