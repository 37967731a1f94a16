package coterie.replication.transport;

/**
 * Counts the requests from non-members that are in progress on one event loop. Used on that loop
 * only.
 */
final class NonMemberRequestCounter {

    /**
     * The most at once; whoever comes beyond them is rejected as {@link
     * RejectionReason#OVERLOADED}.
     */
    static final int MAX_IN_PROGRESS = 16;

    private int inProgressCount;

    /** Takes one more, if there is room. */
    boolean tryAcquire() {
        if (inProgressCount == MAX_IN_PROGRESS) {
            return false;
        }
        inProgressCount++;
        return true;
    }

    /** One of them is over. */
    void release() {
        inProgressCount--;
    }
}
