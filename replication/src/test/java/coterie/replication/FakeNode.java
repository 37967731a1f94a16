package coterie.replication;

import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.environment.ClusterClock;
import coterie.cluster.environment.Environment;
import coterie.cluster.environment.NodePort;
import coterie.cluster.environment.RollbackWitnesses;
import coterie.cluster.message.PositionReport;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.settings.NodeSettings;
import coterie.cluster.status.Health;
import coterie.ring.NodeId;
import coterie.storage.memory.NodeMemory;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A node of one shard that can commit nothing. It has a lease and sees only healthy members, until
 * a test changes that.
 */
public record FakeNode(
        NodeId self,
        Environment environment,
        NodeMemory memory,
        ClusterClock clock,
        AtomicBoolean hasLease,
        Map<NodeId, Health> health)
        implements NodePort, RollbackWitnesses {

    FakeNode(NodeId self, Environment environment, NodeSettings settings) {
        this(
                self,
                environment,
                new NodeMemory(settings.maxRecordMemoryBytes()),
                new ClusterClock(environment),
                new AtomicBoolean(true),
                new HashMap<>());
    }

    @Override
    public int shardCount() {
        return 1;
    }

    @Override
    public boolean isReachable(NodeId member) {
        return true;
    }

    @Override
    public Health routingHealthOf(NodeId member) {
        return health.getOrDefault(member, Health.HEALTHY);
    }

    @Override
    public boolean mayServeStrict(long nowNanos) {
        return hasLease.get();
    }

    @Override
    public List<NodeId> voters() {
        return List.of();
    }

    @Override
    public boolean isRollbackCheckDone() {
        return true;
    }

    @Override
    public boolean isRollbackCheckConfirmed() {
        return true;
    }

    @Override
    public boolean mayShareRecordsWith(NodeId member) {
        return true;
    }

    @Override
    public void fetchRing(NodeId from) {}

    @Override
    public RollbackWitnesses rollbackWitnesses() {
        return this;
    }

    @Override
    public List<NodeId> connectedWitnesses() {
        return List.of();
    }

    @Override
    public PositionReport positionReport() {
        throw new AssertionError("no witness is connected");
    }

    @Override
    public long toPurgeTime(long wallMillis) {
        return wallMillis;
    }

    @Override
    public void recordPurge(long storedAtMillis) {}

    @Override
    public void commit(
            Command command, long timeoutNanos, Consumer<@Nullable ClusterMetadata> listener) {
        environment.schedule(0, () -> listener.accept(null));
    }

    @Override
    public void publishOldestHintAge() {}

    @Override
    public void reloadDiskId() {}

    @Override
    public void executeTransactionStep(StrongRequest request, Consumer<StrongOutcome> listener) {
        throw new UnsupportedOperationException("the Dynamo core has no transactions");
    }
}
