package coterie.cluster.gossip;

import coterie.cluster.environment.Event;
import coterie.cluster.message.Gossip;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import java.util.random.RandomGenerator;

/**
 * The clock, timers, randomness and network that gossip uses. Timers and messages are delivered one
 * at a time.
 */
public interface GossipPort {

    /** A monotonic clock in nanoseconds from an arbitrary origin. */
    long nanos();

    /** Runs the task once after the delay. */
    void schedule(long delayNanos, Runnable task);

    RandomGenerator random();

    /** Sends a message, which may be lost, duplicated or reordered. */
    void send(NodeId to, Gossip message);

    /** The epoch of this node's current ring. */
    Epoch epoch();

    /** The age of the oldest hint that this node holds, or -1 if it holds none. */
    long oldestHintAgeMillis();

    void recordEvent(Event event);
}
