package coterie.features.strong.lock;

/** Bugs that are injected into the lock simulation, to verify that it detects them. */
enum LockFault {
    /** A lock is taken over after 1.01 times its TTL, instead of 1.03. */
    DRIFT_MARGIN_TOO_SMALL,
    /** The holder counts its TTL from the response, instead of from sending the request. */
    TTL_STARTS_AT_RESPONSE,
    /** A renewal does not restart the expiry timers of other clients. */
    RENEWAL_KEEPS_VERSION,
    /** A takeover overwrites a renewal that happened after the expiry check. */
    UNCONDITIONAL_TAKEOVER,
    /** A release frees the lock even if another client holds it. */
    RELEASE_IGNORES_TOKEN,
    /** A released lock is deleted, so its fencing tokens start from 1 again. */
    TOKEN_RESTARTS,
    /** A record is removed although the lock was acquired after its token had been saved. */
    UNCONDITIONAL_REMOVAL
}
