package coterie.benchmarks.repair;

import coterie.replication.Node;
import coterie.replication.shard.NodeSettings;
import coterie.replication.shard.RepairSettings;
import coterie.replication.shard.ShardDependencies;
import coterie.replication.testkit.FakeEnvironment;
import coterie.replication.testkit.TestMetadata;
import coterie.replication.transport.message.Message;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.storage.Merge;
import coterie.storage.ReplicatedRecord;
import coterie.storage.Slot;
import coterie.storage.StorageEngine;
import coterie.storage.UpdateListener;
import coterie.storage.core.StorageSettings;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.testkit.VirtualTime;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;

/** A single-shard node on an in-memory disk, which runs anti-entropy repair only on request. */
final class InMemoryNode {

    private static final long SYNC_NANOS = 1_000_000;

    private final StorageEngine engine;
    private final Node node;

    /**
     * @param send receives the destination and content of each message to another node
     */
    InMemoryNode(
            NodeId id,
            Ring ring,
            VirtualTime time,
            SplittableRandom random,
            BiConsumer<NodeId, Message> send) {
        SplittableRandom diskRandom = random.split();
        FakeEnvironment environment =
                new FakeEnvironment(
                        time,
                        random.split(),
                        (to, message) -> {
                            if (to.equals(id)) {
                                time.schedule(
                                        0, () -> node().peerListener().onMessage(id, message));
                            } else {
                                send.accept(to, message);
                            }
                        });
        this.engine =
                environment
                        .openShard(
                                new SimulatedDisk(),
                                ring.partitioner(),
                                StorageSettings.defaults(1),
                                SYNC_NANOS,
                                diskRandom)
                        .engine();
        NodeSettings settings = settingsWithoutPeriodicRepair();
        this.node =
                new Node(
                        id,
                        TestMetadata.of(ring),
                        settings,
                        List.of(new ShardDependencies(environment, environment, engine, _ -> {})));
    }

    private static NodeSettings settingsWithoutPeriodicRepair() {
        NodeSettings defaults = NodeSettings.DEFAULT;
        RepairSettings repair = RepairSettings.DEFAULT;
        return new NodeSettings(
                defaults.siblingLimits(),
                defaults.probeIntervalNanos(),
                defaults.maxRequestsInFlight(),
                defaults.hints(),
                new RepairSettings(false, repair.intervalMillis(), repair.tombstoneMinAgeMillis()),
                defaults.backgroundBytesPerSecond());
    }

    /** Stores a version as if another replica had sent it. */
    void store(KeyVersion version, UpdateListener listener) {
        Merge merge =
                new Merge(
                        new ReplicatedRecord(version.siblings(), TwoReplicas.REPLICA_COUNT), false);
        engine.update(new Slot.LocalReplica(version.key()), merge, listener);
    }

    Node node() {
        return node;
    }
}
