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

    /** Whether {@link #onOutOfSpace} can abort the backup now. */
    boolean givesWay();

    /** Reports that the shard has space for ordinary writes, so any earlier shortage has ended. */
    void onWritesFit();

    /**
     * Reports that the shard is short of space, and blocks while the backup is aborted.
     *
     * @param requiredBytes the space that the backup must release to be of use
     * @param isFull whether the shard must otherwise reject writes now, and not just soon
     * @return whether the backup has released its pages
     */
    boolean onOutOfSpace(Limit limit, long requiredBytes, boolean isFull);
}
