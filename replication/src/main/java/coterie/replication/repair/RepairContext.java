package coterie.replication.repair;

import coterie.replication.quorum.replica.Completeness;
import coterie.replication.shard.ShardContext;
import coterie.storage.merkle.TreeShape;

/**
 * The dependencies that the stages of an anti-entropy repair share.
 *
 * @param shard the shard whose records are compared
 * @param completeness is notified of records that cannot be trusted
 * @param rebuild recomputes trees that do not match their records
 */
public record RepairContext(ShardContext shard, Completeness completeness, TreeRebuild rebuild) {

    TreeShape treeShape() {
        return rebuild.shape();
    }
}
