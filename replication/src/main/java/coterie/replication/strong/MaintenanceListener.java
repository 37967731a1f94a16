package coterie.replication.strong;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;

/** Receives notice of registers and partitions that need background maintenance. */
interface MaintenanceListener {

    /** The key's register has changed, so the next sweep has to examine it. */
    void onRegisterChanged(PartitionId partition, Key key);

    /** Called when this replica has voted for a state that may be purged at that time. */
    void onTombstoneStored(PartitionId partition, long dueMillis);

    /**
     * Called when a proposal of this shard was chosen, and the replica has not confirmed a vote.
     */
    void onVoteMissed(Key key, NodeId replica, long sentAtNanos);

    /**
     * Called when the local register is corrupt, or holds a copied state for which this replica has
     * not voted.
     */
    void scheduleRepair(Key key);

    /**
     * Called when the node finds no acceptor state for the partition, possibly because the row that
     * stores it was lost.
     */
    void checkPartitionRow(PartitionId partition);
}
