package coterie.node.admission;

/**
 * The kinds of request, which take turns within a bucket's share. Each has its own queue, and its
 * own estimate of what a request costs.
 */
public enum Lane {
    READ(FairShares.LIGHT_WORK),
    WRITE(Work.REQUEST),

    /** The keys of batches and prefix deletes. */
    BULK(Work.KEY),

    /** Pages of listings and ranges. */
    SCAN(256 * Work.REQUEST),

    /** Watches, feeds and locks, of which one change can wake thousands. */
    WAIT(Work.REQUEST);

    private final int initialEstimate;

    Lane(int initialEstimate) {
        this.initialEstimate = initialEstimate;
    }

    /** The work that is assumed until the first request has ended. A read may find a large map. */
    int initialEstimate() {
        return initialEstimate;
    }
}
