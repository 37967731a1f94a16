package coterie.replication.repair;

import coterie.cluster.shard.ShardContext;
import coterie.cluster.shard.TreeRebuilder;
import coterie.replication.replica.CorruptRecords;
import coterie.storage.merkle.TreeShape;

/**
 * The dependencies that the stages of an anti-entropy repair share.
 *
 * @param shard the shard whose records are compared
 * @param corruptRecords is notified of records that cannot be trusted
 * @param treeRebuilder recomputes trees that do not match their records
 */
public record RepairContext(
        ShardContext shard, CorruptRecords corruptRecords, TreeRebuilder treeRebuilder) {

    public TreeShape treeShape() {
        return treeRebuilder.shape();
    }
}
