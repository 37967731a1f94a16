package coterie.replication.membership.gossip;

import coterie.replication.shard.Event;
import coterie.replication.transport.message.Gossip;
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

    /** Sends a message, with no promise that it arrives, arrives once, or in order. */
    void send(NodeId to, Gossip message);

    /** The ring that this node goes by. */
    Epoch epoch();

    /** How busy this node is, 0 to 255. */
    int load();

    /**
     * The age in milliseconds of the oldest hint that this node holds for anybody, or -1 if it
     * holds none.
     */
    long oldestHintAgeMillis();

    /** Counts what was done. */
    void recordEvent(Event event);
}
