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
    private long grantedForNanos;
    private volatile long endNanos;

    /**
     * One that has not been given yet.
     *
     * @param nowNanos by this node's clock
     */
    public Lease(LeaseTerm term, long nowNanos) {
        this.term = term;
        this.grantedForNanos = nowNanos;
        this.endNanos = nowNanos;
    }

    /**
     * It was given.
     *
     * @param askedAtNanos when this node asked for it: it lasts from then, however late the answer
     */
    void granted(long askedAtNanos) {
        long until = askedAtNanos + term.heldNanos();
        if (until - endNanos > 0) {
            grantedForNanos = askedAtNanos;
            endNanos = until;
        }
    }

    /** A shorter term applies at once. A longer one applies from the next grant. */
    void termChanged() {
        long until = grantedForNanos + term.heldNanos();
        if (until - endNanos < 0) {
            endNanos = until;
        }
    }

    /** Whether it has not run out. */
    public boolean isValid(long nowNanos) {
        return endNanos - nowNanos > 0;
    }
}
