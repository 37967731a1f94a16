package coterie.replication.strong.lock;

/** Mistakes that are built in around the locks to see them found. */
enum LockFault {
    /** A lock is taken over after 1.01 times its ttl. */
    FACTOR_1_01,
    /** The holder counts its time from the answer. */
    COUNT_FROM_ANSWER,
    /** A renewal does not start the others' watch again. */
    WATCH_GOES_ON,
    /** A takeover does not notice a renewal since it was judged. */
    JUDGED_BEFORE,
    /** A release frees the lock whoever holds it. */
    RELEASE_ANY,
    /** A released lock is forgotten, and its tokens with it. */
    TOKEN_RESTARTS
}
