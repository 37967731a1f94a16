package coterie.storage.version;

import coterie.storage.memory.HeapCost;

/** The value of a sibling: either the content that a client stored, or a tombstone. */
public sealed interface Value permits Content, Tombstone {
    /** The expiry time of a value that does not expire. */
    long NEVER = Long.MAX_VALUE;

    /** The latest expiry time: the end of the year 9999. */
    long MAX_EXPIRY_MILLIS = 253_402_300_799_999L;

    /** An unknown current time. It precedes every expiry time, so it makes no value expire. */
    long NO_TIME = Long.MIN_VALUE;

    /**
     * The size that counts towards a key's limits: the uncompressed length, or 0 for a tombstone.
     */
    int sizeBytes();

    /** What the uncompressed value takes of the heap. */
    default long heapBytes() {
        return HeapCost.ofArray(sizeBytes());
    }

    /** The size on disk and in messages, which is smaller if the value is compressed. */
    default int storedBytes() {
        return sizeBytes();
    }

    /** An equal value that is compressed, or this one if that is not worthwhile. */
    default Value compressed() {
        return this;
    }

    /** When the value expires, in milliseconds since 1970, or {@link #NEVER}. */
    long expiresAtMillis();

    /** Whether it has an expiry time, in the past or in the future. */
    default boolean hasExpiry() {
        return expiresAtMillis() != NEVER;
    }

    /** Whether it has expired by this time, which may be {@link #NO_TIME}. */
    boolean isExpiredAt(long nowMillis);

    default boolean isMapEntry() {
        return false;
    }

    /** Whether this map entry holds the expiry of its map, and no field. */
    default boolean isExpiryMarker() {
        return false;
    }

    /**
     * Whether this is a partial total of a map's counter. Folding, which sums totals, changes and
     * removes them without a new dot.
     */
    default boolean isCounterTotal() {
        return false;
    }

    /** Whether this map entry records what was removed from a counter, and holds no field. */
    default boolean isCounterRemoval() {
        return false;
    }

    /** Whether this map entry holds {@link Receipt}s or the ids of removed increments. */
    default boolean isReceiptBlock() {
        return false;
    }

    /**
     * Whether this map entry records the map's past, and so stays when the map is deleted or
     * expires.
     */
    default boolean outlivesMap() {
        return isCounterRemoval() || isReceiptBlock();
    }

    /** Whether this map entry is part of a field. */
    default boolean isFieldEntry() {
        return isMapEntry() && !isExpiryMarker() && !outlivesMap();
    }

    /** How often other counter totals have been folded into this value. */
    default long revision() {
        return 0;
    }
}
