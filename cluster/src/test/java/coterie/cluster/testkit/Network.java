package coterie.cluster.testkit;

import coterie.ring.NodeId;
import coterie.storage.testkit.VirtualTime;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.LongSupplier;

/**
 * A network in virtual time that can delay, reorder, lose and duplicate messages, and can be
 * partitioned.
 */
public final class Network {

    private final VirtualTime time;
    private final SplittableRandom random;
    private final Set<Link> blockedLinks = new HashSet<>();
    private final Set<Link> blockedConnections = new HashSet<>();
    private final Set<NodeId> isolated = new TreeSet<>();
    private LongSupplier delayNanos = () -> 0;
    private long loopbackNanos;
    private double lossRate;
    private double duplicationRate;

    /** One direction between two nodes. The reverse direction is a separate link. */
    private record Link(NodeId from, NodeId to) {}

    /** A network that has no delay and no faults until they are set. */
    public Network(VirtualTime time, SplittableRandom random) {
        this.time = time;
        this.random = random;
    }

    /** A network in which every message takes the same time. */
    public Network(VirtualTime time, long hopNanos) {
        this(time, new SplittableRandom(0));
        setDelay(hopNanos, hopNanos);
    }

    /** Delays are uniform in this range. A message from a node to itself takes the minimum. */
    public void setDelay(long minNanos, long maxNanos) {
        loopbackNanos = minNanos;
        setDelay(() -> minNanos + random.nextLong(Math.max(1, maxNanos - minNanos)));
    }

    public void setDelay(LongSupplier nanos) {
        delayNanos = nanos;
    }

    /**
     * Sets the fraction of messages that are lost, and the fraction of the rest that arrive twice.
     */
    public void setFaults(double newLossRate, double newDuplicationRate) {
        lossRate = newLossRate;
        duplicationRate = newDuplicationRate;
    }

    /**
     * Schedules the message's arrival, unless it is lost. A message from a node to itself is never
     * lost.
     */
    public void send(NodeId from, NodeId to, Runnable onArrival) {
        if (from.equals(to)) {
            time.schedule(loopbackNanos, onArrival);
        } else if (!isBlocked(from, to) && !shouldDropNext()) {
            deliver(onArrival);
        }
    }

    /** Delivers a message that is not lost. */
    public void deliver(Runnable onArrival) {
        for (int remaining = nextDeliveryCount(); remaining > 0; remaining--) {
            time.schedule(nextDelayNanos(), onArrival);
        }
    }

    /** Randomly decides whether the next message is lost. */
    public boolean shouldDropNext() {
        return random.nextDouble() < lossRate;
    }

    /** Randomly decides whether the next message arrives once or twice. */
    public int nextDeliveryCount() {
        return random.nextDouble() < duplicationRate ? 2 : 1;
    }

    public long nextDelayNanos() {
        return delayNanos.getAsLong();
    }

    public SplittableRandom random() {
        return random;
    }

    /** The nodes that reach only each other. Changes to the set take effect at once. */
    public Set<NodeId> isolated() {
        return isolated;
    }

    public boolean isBlocked(NodeId from, NodeId to) {
        return blockedLinks.contains(new Link(from, to))
                || blockedConnections.contains(new Link(from, to))
                || isolated.contains(from) != isolated.contains(to);
    }

    /** Whether the packets of a connection that {@code from} opens pass in both directions. */
    public boolean canConnect(NodeId from, NodeId to) {
        return !isBlocked(from, to) && !blockedLinks.contains(new Link(to, from));
    }

    /**
     * Like {@link #block}, but {@code to} can still connect to {@code from}, as with a firewall.
     */
    public void blockConnections(NodeId from, NodeId to) {
        if (!from.equals(to)) {
            blockedConnections.add(new Link(from, to));
        }
    }

    public void block(NodeId from, NodeId to) {
        if (!from.equals(to)) {
            blockedLinks.add(new Link(from, to));
        }
    }

    /** Unblocks both directions between the two nodes. */
    public void reconnect(NodeId first, NodeId second) {
        for (Link link : List.of(new Link(first, second), new Link(second, first))) {
            blockedLinks.remove(link);
            blockedConnections.remove(link);
        }
    }

    public boolean isPartitioned() {
        return !blockedLinks.isEmpty() || !blockedConnections.isEmpty() || !isolated.isEmpty();
    }

    /** Ends every partition. */
    public void heal() {
        blockedLinks.clear();
        blockedConnections.clear();
        isolated.clear();
    }
}
