package coterie.storage.version;

/** The value of a sibling: either the content that a client stored, or a tombstone. */
public sealed interface Value permits Content, Tombstone {

    /**
     * The bytes that count against the limits of a key: those of the content, 0 for a tombstone.
     */
    int sizeBytes();
}
