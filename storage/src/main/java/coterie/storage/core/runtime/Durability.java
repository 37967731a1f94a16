package coterie.storage.core.runtime;

/** The point at which a node acknowledges a write. */
public enum Durability {
    /** Acknowledges a write after it is synced to disk. A crash loses no acknowledged write. */
    SYNC,
    /**
     * Acknowledges a write after it is applied in memory. A crash loses at most the writes of the
     * last sync interval and of the commit in progress. Only the most recent writes are lost,
     * without gaps, and the files stay consistent.
     */
    ASYNC
}
