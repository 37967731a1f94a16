package coterie.replication.strong.lock;

import java.time.Duration;

/** A request to acquire, inspect, renew or release a lock. */
public sealed interface LockRequest {

    /** The lock that it is about. */
    LockName name();

    /**
     * Takes the lock if nobody holds it.
     *
     * @param owner tells others who holds it, and decides nothing
     * @param ttl after which others may take the lock, unless it is renewed
     * @param maxWait how long to wait for a lock that is held
     */
    record Acquire(LockName name, String owner, Duration ttl, Duration maxWait)
            implements LockRequest {

        /** The most characters of an owner. */
        public static final int MAX_OWNER_LENGTH = 200;

        /** The shortest time for which a lock can be had. */
        public static final Duration MIN_TTL = Duration.ofSeconds(1);

        /** The longest time for which a lock can be had. */
        public static final Duration MAX_TTL = Duration.ofHours(1);

        /** The longest wait; whoever wants to wait longer asks again. */
        public static final Duration MAX_WAIT = Duration.ofSeconds(50);
    }

    /** Asks who holds the lock. */
    record Inspect(LockName name) implements LockRequest {}

    /** Restarts the lock's TTL. */
    record Renew(LockName name, long token) implements LockRequest {}

    /** Releases the lock before it expires. */
    record Release(LockName name, long token) implements LockRequest {}
}
