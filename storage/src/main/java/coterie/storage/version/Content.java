package coterie.storage.version;

import java.util.Arrays;

/**
 * A stored value as the client sent it.
 *
 * @param contentType the {@code Content-Type} header's text, as given
 * @param bytes the value, which is shared without copying and must not be modified
 * @param expiresAtMillis when the value expires, or {@link #NEVER}
 */
@SuppressWarnings(
        "ArrayRecordComponent") // equals compares the contents, and copying on each read is too
// costly
public record Content(String contentType, byte[] bytes, long expiresAtMillis) implements Value {
    /**
     * The reserved content type of map entries, which clients cannot send. An entry's bytes begin
     * with a varint revision and a kind byte, which is 0 for a counter total.
     */
    public static final String MAP_ENTRY_TYPE = "\0entry";

    /** A value that does not expire. */
    public Content(String contentType, byte[] bytes) {
        this(contentType, bytes, NEVER);
    }

    /** The same value with another expiry time, or with {@link #NEVER}. */
    public Content expiringAt(long millis) {
        return millis == expiresAtMillis ? this : new Content(contentType, bytes, millis);
    }

    @Override
    public boolean isExpiredAt(long nowMillis) {
        return expiresAtMillis <= nowMillis;
    }

    @Override
    public boolean isMapEntry() {
        return contentType.equals(MAP_ENTRY_TYPE);
    }

    @Override
    public boolean isCounterTotal() {
        if (!isMapEntry()) {
            return false;
        }
        int revisionEnd = 0;
        while (bytes[revisionEnd] < 0) {
            revisionEnd++;
        }
        return bytes[revisionEnd + 1] == 0;
    }

    @Override
    public long revision() {
        long revision = 0;
        for (int i = 0; isMapEntry(); i++) {
            revision |= (bytes[i] & 0x7FL) << (7 * i);
            if (bytes[i] >= 0) {
                break;
            }
        }
        return revision;
    }

    @Override
    public int sizeBytes() {
        return bytes.length;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Content that
                && expiresAtMillis == that.expiresAtMillis
                && contentType.equals(that.contentType)
                && Arrays.equals(bytes, that.bytes);
    }

    @Override
    public int hashCode() {
        return 31 * contentType.hashCode() + Arrays.hashCode(bytes);
    }

    @Override
    public String toString() {
        return contentType
                + "("
                + bytes.length
                + " bytes)"
                + (hasExpiry() ? " until " + expiresAtMillis : "");
    }
}
