package coterie.storage.merkle;

import coterie.ring.PartitionId;

/**
 * A request for one node of a Merkle tree.
 *
 * @param partition the tree's partition
 * @param minReplicaCount includes only records with this replica count or more; at least 1
 * @param level the node's level, where the root is 0
 * @param index the node's index within its level, from the left
 */
public record TreeQuery(PartitionId partition, int minReplicaCount, int level, int index) {

    public static TreeQuery root(PartitionId partition, int minReplicaCount) {
        return new TreeQuery(partition, minReplicaCount, 0, 0);
    }
}
