package coterie.storage.version;

/** The value of a sibling: either the content that a client stored, or a tombstone. */
public sealed interface Value permits Content, Tombstone {
    /** The expiry time of a value that does not expire. */
    long NEVER = Long.MAX_VALUE;

    /** The latest expiry time: the end of the year 9999. */
    long MAX_EXPIRY_MILLIS = 253_402_300_799_999L;

    /** An unknown current time. It precedes every expiry time, so nothing expires by it. */
    long NO_TIME = Long.MIN_VALUE;

    /**
     * The bytes that count against the limits of a key: those of the content, 0 for a tombstone.
     */
    int sizeBytes();

    /** When the value expires, in milliseconds since 1970, or {@link #NEVER}. */
    long expiresAtMillis();

    /** Whether it has an expiry time, in the past or in the future. */
    default boolean hasExpiry() {
        return expiresAtMillis() != NEVER;
    }

    /** Whether it has expired by this time, which may be {@link #NO_TIME}. */
    boolean isExpiredAt(long nowMillis);

    /** Whether it is an entry of a map. */
    default boolean isMapEntry() {
        return false;
    }

    /** Whether it is a share of a counter. Folding changes and removes those without a new dot. */
    default boolean isCounterTotal() {
        return false;
    }

    /** How often totals have been folded into it. */
    default long revision() {
        return 0;
    }
}
