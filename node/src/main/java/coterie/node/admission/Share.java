package coterie.node.admission;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A part of the node's time: the whole, a caller's, one of its buckets', or a {@link Lane} of that.
 *
 * <p>The parts of a share take turns by start-time fair queueing. Each has a <i>position</i>, which
 * advances by the work that it starts, and the waiting part with the lowest goes next. A part gains
 * no credit while it is idle.
 */
final class Share {

    private static final Comparator<Share> BY_TURN =
            Comparator.<Share>comparingLong(share -> share.position)
                    .thenComparingLong(share -> share.sequence);

    private static final long MAX_LEAD = 8_192 * Work.REQUEST;

    final Object name;
    final @Nullable Share parent;
    final Map<Object, Share> parts = new HashMap<>(2);

    /** The parts with waiting requests, the next first. */
    final NavigableSet<Share> waitingParts = new TreeSet<>(BY_TURN);

    /** Only a lane has requests. */
    final ArrayDeque<Ticket> continuations = new ArrayDeque<>(0);

    final ArrayDeque<Ticket> arrivals = new ArrayDeque<>(0);

    /** The mean work of a lane's recent requests. */
    long estimate;

    boolean hasMeasurement;

    /** How long a lane's requests take while nothing delays them. */
    long usualNanos = Long.MAX_VALUE;

    /** The weight of the requests in flight. */
    long running;

    /** When a caller last started a request, and whether that is long ago. */
    long startedNanos;

    boolean isStalled;
    int waitingCount;
    boolean wasUsed;

    /** A bucket's requests that have started, their total wait, and those that were shed. */
    long started;

    long waitedNanos;
    long shed;

    private long position;
    private long sequence;

    /** The position of the part whose turn it was last. */
    private long clock;

    private long nextSequence;

    Share(Object name, @Nullable Share parent) {
        this.name = name;
        this.parent = parent;
    }

    Share part(Object partName) {
        Share part = parts.get(partName);
        if (part == null) {
            part = new Share(partName, this);
            parts.put(partName, part);
        }
        part.wasUsed = true;
        return part;
    }

    @Nullable Ticket next() {
        return continuations.isEmpty() ? arrivals.peek() : continuations.peek();
    }

    boolean isSlowed() {
        return waitingCount > 0 || waitedNanos > 0 || shed > 0;
    }

    long leadOver(Share other) {
        return position - other.position;
    }

    void addRunning(long weight) {
        for (Share share = this; share != null; share = share.parent) {
            share.running += weight;
        }
    }

    void onQueued() {
        if (waitingCount++ == 0 && parent != null) {
            position = Math.max(position, parent.clock);
            join(parent);
        }
        if (parent != null) {
            parent.onQueued();
        }
    }

    /**
     * A part that passes a blocked one gets only a limited lead. The time that a part cannot use
     * while its replicas hang therefore does not become a lasting debt of the others.
     *
     * @param work 0 for a request that is shed
     */
    void onDequeued(long work) {
        waitingCount--;
        if (parent == null) {
            return;
        }
        if (work > 0) {
            parent.clock = parent.waitingParts.first().position;
            parent.waitingParts.remove(this);
            position = Math.min(position, parent.clock + MAX_LEAD) + work;
            if (waitingCount > 0) {
                join(parent);
            }
        } else if (waitingCount == 0) {
            parent.waitingParts.remove(this);
        }
        parent.onDequeued(work);
    }

    private void join(Share whole) {
        sequence = whole.nextSequence++;
        whole.waitingParts.add(this);
    }

    /** Forgets the parts that have had no request since the last call. */
    void sweep() {
        parts.values()
                .removeIf(part -> !part.wasUsed && part.running == 0 && part.waitingCount == 0);
        for (Share part : parts.values()) {
            part.wasUsed = false;
            part.sweep();
        }
    }
}
