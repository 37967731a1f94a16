package coterie.replication.strong;

import coterie.ring.Key;
import coterie.ring.PartitionId;

/** Receives notice of registers and partitions that need background maintenance. */
interface MaintenanceListener {

    /** The key's register has changed, so the next sweep has to examine it. */
    void onRegisterChanged(PartitionId partition, Key key);

    /** A replica of the key is damaged, or has not voted for what it holds. */
    void scheduleRepair(Key key);

    /** The node turned out to take no part in the partition, perhaps since its own cell is lost. */
    void checkPartitionRow(PartitionId partition);
}
