package coterie.node.status;

import coterie.cluster.status.ReadCheckReport;
import coterie.replication.repair.AntiEntropyStatus;
import coterie.replication.repair.LossAcceptance;
import coterie.replication.repair.ScrubStatus;
import coterie.ring.PartitionId;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * Reports the status of a node's shards, and starts the repairs that an operator requests.
 * Thread-safe. Each listener is called once, on a shard's mailbox.
 */
public interface RepairService {

    /** Visits the shards, but waits for no disk. */
    void snapshot(Consumer<NodeSnapshot> listener);

    /**
     * Tells whether a partition's Merkle trees are known to match the stored data. The shard's
     * writer responds, so a hung disk delays the result indefinitely.
     */
    void checkTrees(PartitionId partition, Consumer<Boolean> listener);

    /** Sums the shards' recent read checks. */
    void reportReadChecks(Consumer<ReadCheckReport> listener);

    /** The progress of the latest round of anti-entropy repair. */
    AntiEntropyStatus antiEntropyStatus();

    /** Starts a round over every partition and peer at once, and reports its number. */
    void startRound(IntConsumer listener);

    /** The progress or result of the latest scan for corruption. */
    ScrubStatus scrubStatus();

    /** Starts a new pass of the scrub at full rate. */
    void startScrub(Runnable onStarted);

    /** Gives up the lost ordinary keys and ranges of all members that respond. */
    void acceptLosses(long timeoutNanos, Consumer<LossAcceptance.Result> listener);
}
