package coterie.storage.version;

import java.util.Arrays;

/**
 * A stored value as the client sent it.
 *
 * @param contentType the {@code Content-Type} header's text, as given
 * @param bytes the value; neither side copies it, and nobody may change it once it is here
 * @param expiresAtMillis when it expires, or {@link #NEVER}
 */
@SuppressWarnings(
        "ArrayRecordComponent") // equality is defined by the contents, below; a copy per read would
// cost
public record Content(String contentType, byte[] bytes, long expiresAtMillis) implements Value {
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
