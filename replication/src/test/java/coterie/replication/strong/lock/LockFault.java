package coterie.replication.strong.lock;

/** Mistakes that are built in around the locks to see them found. */
enum LockFault {
    /** A lock is taken over after 1.01 times its ttl. */
    DRIFT_MARGIN_TOO_SMALL,
    /** The holder counts its time from the answer. */
    TTL_STARTS_AT_RESPONSE,
    /** A renewal does not start the others' watch again. */
    RENEWAL_KEEPS_VERSION,
    /** A takeover does not notice a renewal since it was judged. */
    UNCONDITIONAL_TAKEOVER,
    /** A release frees the lock whoever holds it. */
    RELEASE_IGNORES_TOKEN,
    /** A released lock is forgotten, and its tokens with it. */
    TOKEN_RESTARTS
}
