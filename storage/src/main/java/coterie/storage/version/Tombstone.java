package coterie.storage.version;

/**
 * The marker of a delete. It is stored as a sibling, so that a delete replicates and merges like
 * any other write.
 */
public enum Tombstone implements Value {
    TOMBSTONE;

    @Override
    public int sizeBytes() {
        return 0;
    }
}
