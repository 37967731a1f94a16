package coterie.storage;

import org.jspecify.annotations.Nullable;

/**
 * The progress of a node's current or latest compaction.
 *
 * @param shardsDone the shards whose files have been replaced
 * @param copiedBytes the size of the copy that is being written
 * @param reclaimedBytes by how much the replaced files have shrunk
 * @param failure why it ended early, or null
 */
public record CompactionStatus(
        boolean running,
        int shardsDone,
        int shards,
        long copiedBytes,
        long reclaimedBytes,
        @Nullable String failure) {

    /** Before the first compaction. */
    public static final CompactionStatus NONE = new CompactionStatus(false, 0, 0, 0, 0, null);
}
