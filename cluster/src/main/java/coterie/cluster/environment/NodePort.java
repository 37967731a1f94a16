package coterie.cluster.environment;

import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.status.Health;
import coterie.ring.NodeId;
import coterie.storage.memory.NodeMemory;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The node-wide services that a shard uses. Thread-safe. */
public interface NodePort {

    NodeId self();

    NodeMemory memory();

    int shardCount();

    ClusterClock clock();

    /** Whether the failure detector considers the member alive. */
    boolean isReachable(NodeId member);

    /**
     * The health by which requests avoid a member. If most disks hang or have failed, there is
     * nowhere better to go, and all count as healthy.
     */
    Health routingHealthOf(NodeId member);

    /** Whether the node may serve strict requests at this time, on the first shard's clock. */
    boolean mayServeStrict(long nowNanos);

    /** The voters of the metadata log, a majority of which grants ring leases. */
    List<NodeId> voters();

    /** Whether the node has finished checking if its data directory was rolled back. */
    boolean isRollbackCheckDone();

    /**
     * Whether another member confirmed the result of the rollback check, as opposed to the check
     * timing out.
     */
    boolean isRollbackCheckConfirmed();

    /**
     * Whether this node may send requests and replies to the member. It may not while the member
     * could still reveal that the data directory was rolled back past a purge, or after any member
     * has revealed that, because the node could spread deleted values.
     */
    boolean mayShareRecordsWith(NodeId member);

    /**
     * Fetches the cluster metadata from a member that reportedly has a newer ring. At most one such
     * request is in flight.
     */
    void fetchRing(NodeId from);

    /**
     * The members that record this node's storage position for rollback detection, or null if its
     * data directory is never rolled back.
     */
    RollbackWitnesses rollbackWitnesses();

    /**
     * The latest purge time, which all members share, at which the wall clock showed the given
     * time.
     */
    long toPurgeTime(long wallMillis);

    /** Notes the purge of a tombstone that some replica stored at this purge time. */
    void recordPurge(long storedAtMillis);

    /**
     * Proposes a command to the metadata log.
     *
     * @param listener receives the resulting metadata, or null unless the command is known to have
     *     been accepted. It is called on the first shard
     */
    void commit(Command command, long timeoutNanos, Consumer<@Nullable ClusterMetadata> listener);

    /** Reports the age of this node's oldest hint to all its shards. */
    void publishOldestHintAge();

    /** Determines the node's disk id again, after a partition has lost its copy of the id. */
    void reloadDiskId();

    /**
     * Executes a transaction step on the shard that owns its key. The listener is called on that
     * shard.
     */
    void executeTransactionStep(StrongRequest request, Consumer<StrongOutcome> listener);
}
