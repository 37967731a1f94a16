package coterie.benchmarks.repair;

import coterie.replication.Node;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.shard.NodeSettings;
import coterie.replication.shard.RepairSettings;
import coterie.replication.shard.ShardParts;
import coterie.replication.testkit.FakeEnvironment;
import coterie.replication.transport.message.Message;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.storage.Merge;
import coterie.storage.SharedRecord;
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
     * @param send takes what the node says to others, and to whom
     */
    InMemoryNode(
            NodeId id,
            Ring ring,
            VirtualTime time,
            SplittableRandom random,
            BiConsumer<NodeId, Message> send) {
        SplittableRandom forDisk = random.split();
        FakeEnvironment environment =
                new FakeEnvironment(
                        time,
                        random.split(),
                        (to, message) -> {
                            if (to.equals(id)) {
                                time.later(0, () -> node().peerListener().received(id, message));
                            } else {
                                send.accept(to, message);
                            }
                        });
        this.engine =
                environment
                        .open(
                                new SimulatedDisk(),
                                ring.partitioner(),
                                StorageSettings.defaults(1),
                                SYNC_NANOS,
                                forDisk)
                        .engine();
        NodeSettings settings = onlyWhenTold();
        this.node =
                new Node(
                        id,
                        ClusterMetadata.initial(ring),
                        settings,
                        List.of(new ShardParts(environment, environment, engine, _ -> {})));
    }

    private static NodeSettings onlyWhenTold() {
        NodeSettings usual = NodeSettings.DEFAULT;
        RepairSettings repair = RepairSettings.DEFAULT;
        return new NodeSettings(
                usual.siblings(),
                usual.probeIntervalNanos(),
                usual.requestsInFlight(),
                usual.hints(),
                new RepairSettings(false, repair.intervalMillis(), repair.tombstoneMinAgeMillis()),
                usual.backgroundBytesPerSecond());
    }

    /** Stores what another replica might have brought. */
    void store(KeyVersion written, UpdateListener listener) {
        Merge merge = new Merge(new SharedRecord(written.siblings(), TwoReplicas.COPIES), false);
        engine.update(new Slot.Own(written.key()), merge, listener);
    }

    Node node() {
        return node;
    }
}
