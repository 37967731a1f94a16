package coterie.storage;

import org.jspecify.annotations.Nullable;

/**
 * The progress of a node's current or latest compaction.
 *
 * @param shardsDone the number of shards whose files have been replaced by compacted copies
 * @param copiedBytes the current size of the compacted copy that is being written
 * @param reclaimedBytes the disk space freed so far
 * @param failure the error message if the compaction failed, or null
 */
public record CompactionStatus(
        boolean running,
        int shardsDone,
        int shards,
        long copiedBytes,
        long reclaimedBytes,
        @Nullable String failure) {

    /** The status before the first compaction. */
    public static final CompactionStatus NONE = new CompactionStatus(false, 0, 0, 0, 0, null);
}
