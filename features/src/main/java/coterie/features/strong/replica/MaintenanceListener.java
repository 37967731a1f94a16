package coterie.features.strong.replica;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;

/** Receives notice of registers and partitions that need background maintenance. */
public interface MaintenanceListener {

    /**
     * Called when the key's register may have changed.
     *
     * @param isSettled whether it now needs nothing but a comparison with the other replicas
     */
    void onRegisterChanged(PartitionId partition, Key key, boolean isSettled);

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
