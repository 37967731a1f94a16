package coterie.replication.strong.lock;

import coterie.replication.api.Failure;
import java.time.Duration;

/** The result of a lock request. */
public sealed interface LockOutcome {

    /**
     * The token holds the lock. The TTL counts from when the request was sent, because others may
     * have started counting before the response arrived.
     *
     * @param token higher than that of any earlier holder
     */
    record Held(long token, Duration ttl) implements LockOutcome {}

    /** The answer to {@link LockRequest.Inspect} while the lock is held. */
    record Holder(String owner, long token, Duration ttl) implements LockOutcome {}

    /** The answer to {@link LockRequest.Inspect} if the lock could be acquired. */
    enum Free implements LockOutcome {
        FREE
    }

    /** The token no longer holds the lock, and nobody else has taken it since. */
    enum Released implements LockOutcome {
        RELEASED
    }

    /** Another holds the lock. */
    record Locked(String owner) implements LockOutcome {}

    /** The token that was named held the lock once, and nobody does now. */
    enum Lost implements LockOutcome {
        LOST
    }

    /**
     * The token that was named has never been given.
     *
     * @param newestToken the last one that was, or 0 where nobody ever took the lock
     */
    record UnknownToken(long token, long newestToken) implements LockOutcome {}

    /** The request waited for the lock until its client was gone. */
    enum Abandoned implements LockOutcome {
        ABANDONED
    }

    /** The lock could not be read or changed. */
    record Failed(Failure failure) implements LockOutcome {}
}
