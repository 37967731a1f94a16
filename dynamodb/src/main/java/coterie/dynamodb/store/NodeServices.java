package coterie.dynamodb.store;

import coterie.cluster.api.StrongKeys;
import coterie.cluster.environment.BackgroundBudget;
import coterie.ring.Key;
import coterie.ring.Partitioner;
import coterie.storage.memory.Quota;

/** The node services that the DynamoDB API uses. Thread-safe, except for the background budget. */
public interface NodeServices {
    StrongKeys strongKeys();

    Partitioner partitioner();

    /** False while the node waits for the migration of an older cluster. */
    boolean isServing();

    /** The cluster time, or {@code Value.NO_TIME} until the node has received it. */
    long clusterMillis();

    /** The cluster time by which values expire, or {@code Value.NO_TIME} while it is in doubt. */
    long expiryMillis();

    /** Whether all members can tell that a stored item has expired; see {@link ItemExpiry}. */
    boolean retainsExpiredItems();

    /**
     * The epoch of the last accepted loss of strong keys, or 0 if there is none to recover from.
     */
    long lossEpoch();

    /** Whether strong keys are in use, and this node is the first reachable primary of the key. */
    boolean isFirstReachablePrimary(Key key);

    /** The rate limit for background work. It may be used only on the first event loop. */
    BackgroundBudget backgroundBudget();

    /** Counts the memory that the node's requests hold. */
    Quota itemMemory();
}
