package coterie.storage.core;

/** A backup's open view of one shard's tables, which keeps commits from reusing freed pages. */
public interface BackupHold {

    /** What keeps a shard's file from growing. */
    enum Limit {
        DISK,
        MAP
    }

    /** The size of the free pages that only the end of the backup makes usable. */
    long heldBytes();

    /** The number of shards whose files grow on the same disk during the backup. */
    int shardCount();

    /**
     * Reports that the shard is about to reject writes, and blocks while the backup is aborted.
     *
     * @param requiredBytes the space that these writes need
     * @return whether the backup has released its pages
     */
    boolean onOutOfSpace(Limit limit, long requiredBytes);
}
