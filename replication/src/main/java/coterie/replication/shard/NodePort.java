package coterie.replication.shard;

import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.ring.NodeId;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The node-wide services that a shard uses. Thread-safe. */
public interface NodePort {

    NodeId self();

    RecordMemoryUsage recordMemory(int shard);

    ClusterClock clock();

    /** Whether the node holds the member for alive. */
    boolean isReachable(NodeId member);

    /** Whether the node may answer strict requests, by the first shard's clock. */
    boolean mayServeStrict(long nowNanos);

    /** Whether the node knows by now if its directory was rolled back. */
    boolean isRollbackCheckDone();

    /** Whether it has that knowledge from another member, and not from waiting in vain. */
    boolean isRollbackCheckConfirmed();

    /**
     * Asks the member for what is agreed on: it is said to go by a newer ring. Any number of calls
     * cost one request at a time.
     */
    void fetchRing(NodeId from);

    /** Null if the node's data directory is never restored. */
    @Nullable RollbackWitnesses rollbackWitnesses();

    /** Has all shards know the age of the node's oldest hint. */
    void publishOldestHintAge();

    /** Has the node look for the id of its disk again, since a partition has lost it. */
    void reloadDiskId();

    /** Brings a transaction's step to the shard of its key, where the listener is called. */
    void executeTransactionStep(StrongRequest request, Consumer<StrongOutcome> listener);
}
