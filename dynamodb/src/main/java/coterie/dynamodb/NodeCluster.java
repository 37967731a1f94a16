package coterie.dynamodb;

import coterie.dynamodb.store.Cluster;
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
record NodeCluster(Node node) implements Cluster {
    @Override
    public StrongKeys keys() {
        return node.strongKeys();
    }

    @Override
    public Partitioner partitioner() {
        return node.ring().partitioner();
    }

    @Override
    public boolean supports(ClusterVersion version) {
        return node.agreed().supports(version);
    }

    @Override
    public long clusterMillis() {
        // Callers wait for the time once, so it must not disappear again during a step of the
        // clock.
        long millis = node.clusterMillis();
        return millis == Value.NO_TIME ? node.clock().latestMillis() : millis;
    }

    @Override
    public boolean isFirstPrimary(Key key) {
        if (!node.agreed().strong().areInUse() || !node.agreed().strong().hasCopies()) {
            return false;
        }
        List<NodeId> primaries =
                node.topology()
                        .writeLists(partitioner().of(key), node.agreed().strong().copies())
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
    public long maxHeldBytes() {
        return node.settings().heldBytes() / 2;
    }
}
