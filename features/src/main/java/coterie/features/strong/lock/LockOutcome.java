package coterie.features.strong.lock;

import coterie.cluster.api.Failure;
import java.time.Duration;

/** The result of a lock request. */
public sealed interface LockOutcome {

    /**
     * The client holds the lock. It must count the TTL from when it sent the request, because other
     * nodes may start counting before the response arrives.
     *
     * @param token the fencing token, which is higher than that of any earlier holder
     */
    record Held(long token, Duration ttl) implements LockOutcome {}

    /** The result of {@link LockRequest.Inspect} while the lock is held. */
    record Holder(String owner, long token, Duration ttl) implements LockOutcome {}

    /** The result of {@link LockRequest.Inspect} if the lock is available. */
    enum Free implements LockOutcome {
        FREE
    }

    /** The lock was released, and no other client has acquired it since. */
    enum Released implements LockOutcome {
        RELEASED
    }

    /** Another client holds the lock. */
    record Locked(String owner) implements LockOutcome {}

    /** The request's token no longer holds the lock, and the lock is free. */
    enum Lost implements LockOutcome {
        LOST
    }

    /**
     * The lock has never issued the request's token.
     *
     * @param newestToken the last token issued, or 0 if the lock has no record
     */
    record UnknownToken(long token, long newestToken) implements LockOutcome {}

    /** The client disconnected while the request waited for the lock. */
    enum Abandoned implements LockOutcome {
        ABANDONED
    }

    /** The lock could not be read or changed. */
    record Failed(Failure failure) implements LockOutcome {}
}
