package coterie.replication.testkit;

import coterie.ring.NodeId;
import coterie.storage.testkit.VirtualTime;
import java.util.HashSet;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.LongSupplier;

/**
 * A network in virtual time that delays, reorders, loses and duplicates messages, and partitions.
 */
public final class Network {

    private final VirtualTime time;
    private final SplittableRandom random;
    private final Set<Cut> cuts = new HashSet<>();
    private final Set<NodeId> isolated = new TreeSet<>();
    private LongSupplier delayNanos = () -> 0;
    private long loopbackNanos;
    private double loss;
    private double duplication;

    /** A one-way network partition between two nodes. The reverse direction is a separate cut. */
    private record Cut(NodeId from, NodeId to) {}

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

    /** Sets the share of messages that are lost, and the share of the rest that arrive twice. */
    public void setFaults(double lost, double duplicated) {
        loss = lost;
        duplication = duplicated;
    }

    /** Runs the arrival later, unless the message is lost. One to the sender itself never is. */
    public void send(NodeId from, NodeId to, Runnable arrival) {
        if (from.equals(to)) {
            time.later(loopbackNanos, arrival);
        } else if (!isCut(from, to) && !drops()) {
            deliver(arrival);
        }
    }

    /** Delivers a message that is not lost. */
    public void deliver(Runnable arrival) {
        for (int left = copies(); left > 0; left--) {
            time.later(delayNanos(), arrival);
        }
    }

    /** Draws whether the next message is lost. */
    public boolean drops() {
        return random.nextDouble() < loss;
    }

    /** Draws how often the next message arrives. */
    public int copies() {
        return random.nextDouble() < duplication ? 2 : 1;
    }

    /** Draws how long the next message takes. */
    public long delayNanos() {
        return delayNanos.getAsLong();
    }

    public SplittableRandom random() {
        return random;
    }

    /** The nodes that reach only each other. Changes to the set take effect at once. */
    public Set<NodeId> isolated() {
        return isolated;
    }

    public boolean isCut(NodeId from, NodeId to) {
        return cuts.contains(new Cut(from, to)) || isolated.contains(from) != isolated.contains(to);
    }

    public void cut(NodeId from, NodeId to) {
        if (!from.equals(to)) {
            cuts.add(new Cut(from, to));
        }
    }

    /** The two hear each other again. */
    public void join(NodeId one, NodeId other) {
        cuts.remove(new Cut(one, other));
        cuts.remove(new Cut(other, one));
    }

    public boolean hasCuts() {
        return !cuts.isEmpty() || !isolated.isEmpty();
    }

    /** Ends every partition. */
    public void mend() {
        cuts.clear();
        isolated.clear();
    }
}
