package coterie.cluster.membership;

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
     * Creates a lease that has not been granted yet.
     *
     * @param nowNanos the time on this node's clock
     */
    public Lease(LeaseTerm term, long nowNanos) {
        this.term = term;
        this.startNanos = nowNanos;
        this.endNanos = nowNanos;
    }

    /**
     * Extends the lease.
     *
     * @param requestedAtNanos when this node sent its request. The lease counts from that time,
     *     however late the reply arrives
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

    public boolean isValid(long nowNanos) {
        return endNanos - nowNanos > 0;
    }
}
