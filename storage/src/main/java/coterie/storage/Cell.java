package coterie.storage;

/**
 * The result of reading a cell: a checksummed value, stored per key or per partition, that is
 * opaque to the storage engine.
 */
public sealed interface Cell {

    /** The cell does not exist. */
    enum Missing implements Cell {
        MISSING
    }

    /** The cell failed its checksum. Overwriting it repairs it. */
    enum Damaged implements Cell {
        DAMAGED
    }

    /** These bytes, which belong to whoever has asked. */
    @SuppressWarnings("ArrayRecordComponent") // an answer, compared by nobody
    record Holds(byte[] content) implements Cell {}

    /** The bytes in it. */
    default long sizeBytes() {
        return this instanceof Holds(byte[] content) ? content.length : 0;
    }
}
