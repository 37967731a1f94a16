package coterie.node.admission;

import org.jspecify.annotations.Nullable;

/**
 * A request, or a group of a batch's requests, from its arrival at {@link FairShares} to its end. A
 * subclass adds what starts it.
 */
public class Ticket {

    public enum State {
        WAITING,
        RUNNING,
        SHED,
        ENDED
    }

    final int count;
    final long knownWork;
    final long timeoutNanos;
    final boolean isContinuation;

    volatile State state = State.WAITING;
    @Nullable Share lane;
    long arrivedNanos;
    long waitedNanos;

    /** What it occupies of the window while it runs. */
    long weight;

    boolean usesReserve;
    boolean mayWaitForChange;
    boolean hasBeenReleased;

    /** Whether it is small, and its bucket had almost nothing in flight. */
    boolean isLight;

    /** Whether other buckets had more in flight at this node. */
    boolean hasRivals;

    /**
     * @param count how many requests it stands for
     * @param knownWork the least {@link Work} that they will take
     * @param isContinuation whether it continues a request that has already started. It then goes
     *     first, so that the work done so far is not wasted
     */
    public Ticket(int count, long knownWork, long timeoutNanos, boolean isContinuation) {
        this.count = count;
        this.knownWork = knownWork;
        this.timeoutNanos = timeoutNanos;
        this.isContinuation = isContinuation;
    }

    public final State state() {
        return state;
    }

    /** What is left of the timeout when the request starts. */
    public final long remainingNanos() {
        return timeoutNanos - waitedNanos;
    }
}
