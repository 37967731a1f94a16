package coterie.storage;

/**
 * The result of reading a cell: a checksummed value, stored per key or per partition, that is
 * opaque to the storage engine.
 */
public sealed interface RegisterRow {

    /** The cell does not exist. */
    enum Missing implements RegisterRow {
        MISSING
    }

    /** The cell failed its checksum. Overwriting it repairs it. */
    enum Corrupt implements RegisterRow {
        CORRUPT
    }

    /** These bytes, which belong to whoever has asked. */
    @SuppressWarnings("ArrayRecordComponent") // an answer, compared by nobody
    record Present(byte[] content) implements RegisterRow {}

    /** The bytes in it. */
    default long sizeBytes() {
        return this instanceof Present(byte[] content) ? content.length : 0;
    }
}
