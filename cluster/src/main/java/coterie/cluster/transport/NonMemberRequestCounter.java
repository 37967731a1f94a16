package coterie.cluster.transport;

/**
 * Counts the requests from non-members that are in progress on one event loop. Used on that loop
 * only.
 */
final class NonMemberRequestCounter {

    /** Further requests are rejected as {@code RejectionReason.OVERLOADED}. */
    static final int MAX_IN_PROGRESS = 16;

    private int inProgressCount;

    boolean tryAcquire() {
        if (inProgressCount == MAX_IN_PROGRESS) {
            return false;
        }
        inProgressCount++;
        return true;
    }

    void release() {
        inProgressCount--;
    }
}
