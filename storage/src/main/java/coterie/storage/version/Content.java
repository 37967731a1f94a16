package coterie.storage.version;

import java.util.Arrays;

/**
 * A stored value as the client sent it. Whether it is compressed affects only its encoding, not its
 * size, checksum or equality.
 *
 * @param contentType the {@code Content-Type} header's text, as given
 * @param stored the value or its {@link CompressedBlock}, which is shared without copying and must
 *     not be modified
 * @param expiresAtMillis when the value expires, or {@link #NEVER}
 */
// equals compares the contents, and copying on each read is too costly.
@SuppressWarnings("ArrayRecordComponent")
public record Content(String contentType, byte[] stored, boolean isCompressed, long expiresAtMillis)
        implements Value {
    /**
     * The reserved content type of map entries, which clients cannot send. See {@link EntryLayout}.
     */
    public static final String MAP_ENTRY_TYPE = "\0entry";

    /** An uncompressed value. */
    public Content(String contentType, byte[] bytes, long expiresAtMillis) {
        this(contentType, bytes, false, expiresAtMillis);
    }

    /** A value that does not expire. */
    public Content(String contentType, byte[] bytes) {
        this(contentType, bytes, NEVER);
    }

    /** The same value with another expiry time, or with {@link #NEVER}. */
    public Content expiringAt(long millis) {
        return millis == expiresAtMillis
                ? this
                : new Content(contentType, stored, isCompressed, millis);
    }

    /** The value, which must not be modified. Each call decompresses a compressed value again. */
    public byte[] bytes() {
        return isCompressed ? CompressedBlock.decompress(stored) : stored;
    }

    @Override
    public int storedBytes() {
        return stored.length;
    }

    @Override
    public Content compressed() {
        byte[] block = isCompressed || isMapEntry() ? null : CompressedBlock.compress(stored);
        return block == null ? this : new Content(contentType, block, true, expiresAtMillis);
    }

    /** The CRC-32C of {@link #bytes}. */
    public int checksum() {
        return isCompressed
                ? CompressedBlock.valueChecksum(stored)
                : CompressedBlock.checksum(stored, 0);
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
    public boolean isExpiryMarker() {
        return isMapEntry() && EntryLayout.isExpiryMarker(stored);
    }

    @Override
    public boolean isCounterTotal() {
        return isMapEntry() && EntryLayout.isCounterTotal(stored);
    }

    @Override
    public boolean isCounterRemoval() {
        return isMapEntry() && EntryLayout.isCounterRemoval(stored);
    }

    @Override
    public boolean isReceiptBlock() {
        return isMapEntry() && EntryLayout.isReceiptBlock(stored);
    }

    @Override
    public long revision() {
        long revision = 0;
        for (int i = 0; isMapEntry(); i++) {
            revision |= (stored[i] & 0x7FL) << (7 * i);
            if (stored[i] >= 0) {
                break;
            }
        }
        return revision;
    }

    @Override
    public int sizeBytes() {
        return isCompressed ? CompressedBlock.valueBytes(stored) : stored.length;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Content that
                && expiresAtMillis == that.expiresAtMillis
                && contentType.equals(that.contentType)
                && hasSameBytes(that);
    }

    private boolean hasSameBytes(Content that) {
        if (isCompressed == that.isCompressed && Arrays.equals(stored, that.stored)) {
            return true;
        }
        return (isCompressed || that.isCompressed)
                && checksum() == that.checksum()
                && Arrays.equals(bytes(), that.bytes());
    }

    @Override
    public int hashCode() {
        return 31 * contentType.hashCode() + checksum();
    }

    @Override
    public String toString() {
        return contentType
                + "("
                + sizeBytes()
                + " bytes)"
                + (hasExpiry() ? " until " + expiresAtMillis : "");
    }
}
