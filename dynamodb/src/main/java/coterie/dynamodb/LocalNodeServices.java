package coterie.dynamodb;

import coterie.dynamodb.store.NodeServices;
import coterie.replication.Node;
import coterie.replication.api.StrongKeys;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.shard.BackgroundBudget;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Partitioner;
import coterie.storage.version.Value;
import java.util.List;

/** The cluster as a real node sees it. */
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
    public boolean supports(ClusterVersion version) {
        return node.metadata().supports(version);
    }

    @Override
    public long clusterMillis() {
        // Callers wait for the time once, so it must not disappear again during a step of the
        // clock.
        long millis = node.clusterMillis();
        return millis == Value.NO_TIME ? node.clock().upperBoundMillis() : millis;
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

    /** Half of what records may take, which comes on top. */
    @Override
    public long maxRequestMemoryBytes() {
        return node.settings().maxRecordMemoryBytes() / 2;
    }
}
