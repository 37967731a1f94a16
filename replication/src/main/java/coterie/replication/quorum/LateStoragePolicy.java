package coterie.replication.quorum;

import coterie.replication.api.Failure;

/**
 * What a coordinator does with a write that its storage does not apply in time.
 *
 * @param mayForward whether it passes the write on, which only the client's own node does
 * @param refuseAfterNanos if not 0, the time after which it may return the write to its sender
 */
record LateStoragePolicy(boolean mayForward, long refuseAfterNanos) {

    static final LateStoragePolicy WAIT = new LateStoragePolicy(false, 0);
    static final LateStoragePolicy FORWARD = new LateStoragePolicy(true, 0);

    /** The outcome of a write that is returned to its sender. No client sees it. */
    static final Failure.NotReady REFUSED =
            new Failure.NotReady("another replica can coordinate the write sooner");
}
