package coterie.storage.core.tables;

/** A backup's open view of one shard's tables, which keeps commits from reusing freed pages. */
public interface BackupHold {

    /** The size of the free pages that commits cannot reuse until the backup ends. */
    long heldBytes();

    /** The number of shards whose files grow on the same disk during the backup. */
    int shardCount();

    /** Whether the backup may be aborted so that writes can continue. */
    boolean givesWay();

    /**
     * Aborts the backup if it may be aborted and holds at least this many bytes across all shards.
     * Blocks until the backup has released them.
     *
     * @return whether the backup has released its pages
     */
    boolean abortIfHolding(long bytes);
}
