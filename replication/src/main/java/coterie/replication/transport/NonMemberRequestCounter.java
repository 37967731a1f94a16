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
    static final int MOST = 16;

    private int open;

    /** Takes one more, if there is room. */
    boolean begin() {
        if (open == MOST) {
            return false;
        }
        open++;
        return true;
    }

    /** One of them is over. */
    void end() {
        open--;
    }
}
