package coterie.dynamodb;

import coterie.cluster.api.StrongKeys;
import coterie.cluster.environment.BackgroundBudget;
import coterie.cluster.metadata.ClusterVersion;
import coterie.dynamodb.store.NodeServices;
import coterie.node.Node;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Partitioner;
import coterie.storage.memory.Quota;
import coterie.storage.version.Value;
import java.util.List;

/** The production implementation of {@link NodeServices}, backed by a {@link Node}. */
record LocalNodeServices(Node node) implements NodeServices {
    @Override
    public StrongKeys strongKeys() {
        return node.strongKeys();
    }

    @Override
    public Partitioner partitioner() {
        return node.ring().partitioner();
    }

    @Override
    public boolean isServing() {
        return !node.awaitsMigration();
    }

    @Override
    public long clusterMillis() {
        // Callers wait for cluster time only once,
        // so it must stay available when the wall clock jumps.
        long millis = node.clusterMillis();
        return millis == Value.NO_TIME ? node.clock().upperBoundMillis() : millis;
    }

    @Override
    public long expiryMillis() {
        return node.clock().trustedMillisOrRequestGrant();
    }

    @Override
    public boolean retainsExpiredItems() {
        return node.metadata().supports(ClusterVersion.V0_11);
    }

    @Override
    public long lossEpoch() {
        Epoch epoch = node.metadata().strong().lossAcceptedAt();
        return epoch == null ? 0 : epoch.value();
    }

    @Override
    public boolean isFirstReachablePrimary(Key key) {
        if (!node.metadata().strong().isInUse() || !node.metadata().strong().hasReplicaCount()) {
            return false;
        }
        List<NodeId> primaries =
                node.topology()
                        .writePreferenceLists(
                                partitioner().of(key), node.metadata().strong().replicaCount())
                        .getFirst()
                        .primaries();
        return primaries.stream().filter(node::isReachable).limit(1).anyMatch(node.self()::equals);
    }

    @Override
    public BackgroundBudget backgroundBudget() {
        return node.firstShardBudget();
    }

    @Override
    public Quota itemMemory() {
        return node.memory().items();
    }
}
