package coterie.cli.data.lock;

/**
 * The action that is due for a command running under a lock. The constants are in the order in
 * which they become due if no renewal succeeds.
 */
enum LockAction {
    NOTHING,
    RENEW,
    /** Ask the command to end, as long as there is time for it to do so. */
    TERMINATE,
    /** End it at once, before another can have the lock. */
    KILL;

    /**
     * What is due.
     *
     * @param nanosSinceRenewal how long ago the last request was sent that gave or renewed the lock
     * @param isLost whether the cluster has said that the lock is no longer held
     */
    static LockAction of(long nanosSinceRenewal, long ttlNanos, boolean isLost) {
        if (nanosSinceRenewal >= ttlNanos / 10 * 9) {
            return KILL;
        }
        if (isLost || nanosSinceRenewal >= ttlNanos / 3 * 2) {
            return TERMINATE;
        }
        return nanosSinceRenewal >= ttlNanos / 3 ? RENEW : NOTHING;
    }
}
