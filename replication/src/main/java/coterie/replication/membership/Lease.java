package coterie.replication.membership;

/**
 * The ring lease that allows this node to serve strict requests.
 *
 * <p>Each step of a ring change waits until every member has acknowledged the previous step or its
 * lease has certainly expired. An isolated node that may be two steps behind therefore cannot serve
 * strict requests with its stale ring.
 *
 * <p>{@link #isValid} may be called from any thread. Each strict request calls it twice: at its
 * start and before its response. All other methods are confined to one thread.
 */
public final class Lease {

    private final LeaseTerm term;
    private long startNanos;
    private volatile long endNanos;

    /**
     * One that has not been given yet.
     *
     * @param nowNanos by this node's clock
     */
    public Lease(LeaseTerm term, long nowNanos) {
        this.term = term;
        this.startNanos = nowNanos;
        this.endNanos = nowNanos;
    }

    /**
     * It was given.
     *
     * @param requestedAtNanos when this node asked for it: it lasts from then, however late the
     *     answer
     */
    void onGranted(long requestedAtNanos) {
        long newEndNanos = requestedAtNanos + term.holderValidityNanos();
        if (newEndNanos - endNanos > 0) {
            startNanos = requestedAtNanos;
            endNanos = newEndNanos;
        }
    }

    /** A shorter term applies at once. A longer one applies from the next grant. */
    void onTermChanged() {
        long newEndNanos = startNanos + term.holderValidityNanos();
        if (newEndNanos - endNanos < 0) {
            endNanos = newEndNanos;
        }
    }

    /** Whether it has not run out. */
    public boolean isValid(long nowNanos) {
        return endNanos - nowNanos > 0;
    }
}
