package coterie.cli.data.lock;

/**
 * The action that is due for a command running under a lock. The constants are in the order in
 * which they become due if no renewal succeeds.
 */
enum LockAction {
    NOTHING,
    RENEW,
    /** Send SIGTERM while the command still has time to exit cleanly. */
    TERMINATE,
    /** Send SIGKILL before another client can acquire the lock. */
    KILL;

    /**
     * Returns the action that is due.
     *
     * @param nanosSinceRenewal the time since the last successful acquire or renew request was sent
     * @param isLost whether the cluster has reported that the lock is no longer held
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
