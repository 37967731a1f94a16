package coterie.features.strong.lock;

import java.time.Duration;

/** A request to acquire, inspect, renew or release a lock. */
public sealed interface LockRequest {

    LockName name();

    /**
     * Acquires the lock if it is free.
     *
     * @param owner a label that shows other clients who holds the lock; purely informational
     * @param ttl the time after which other clients may acquire the lock, unless it is renewed
     * @param maxWait how long to wait for a lock that is held
     */
    record Acquire(LockName name, String owner, Duration ttl, Duration maxWait)
            implements LockRequest {

        public static final int MAX_OWNER_LENGTH = 200;

        public static final Duration MIN_TTL = Duration.ofSeconds(1);

        public static final Duration MAX_TTL = Duration.ofHours(1);

        /** A client that wants to wait longer must repeat its request. */
        public static final Duration MAX_WAIT = Duration.ofSeconds(50);
    }

    /** Returns the lock's current holder. */
    record Inspect(LockName name) implements LockRequest {}

    /** Restarts the lock's TTL. */
    record Renew(LockName name, long token) implements LockRequest {}

    /** Releases the lock before it expires. */
    record Release(LockName name, long token) implements LockRequest {}
}
