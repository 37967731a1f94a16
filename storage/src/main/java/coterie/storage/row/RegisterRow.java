package coterie.storage.row;

/**
 * The result of reading a row of the register table. A row holds either a strong key's register
 * (its replicated state) or state that a whole partition shares. Its content is checksummed, and
 * opaque to the storage engine.
 */
public sealed interface RegisterRow {

    /** The row does not exist. */
    enum Missing implements RegisterRow {
        MISSING
    }

    /** The row failed its checksum. Overwriting it repairs it. */
    enum Corrupt implements RegisterRow {
        CORRUPT
    }

    /** The row is intact. The caller owns the array. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Present(byte[] content) implements RegisterRow {}

    /** Returns the size of the content, or 0 if the row is missing or corrupt. */
    default long sizeBytes() {
        return this instanceof Present(byte[] content) ? content.length : 0;
    }
}
