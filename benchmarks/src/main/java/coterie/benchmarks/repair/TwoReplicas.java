package coterie.benchmarks.repair;

import coterie.replication.repair.AntiEntropyStatus;
import coterie.replication.transport.message.Message;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.storage.UpdateListener;
import coterie.storage.UpdateOutcome;
import coterie.storage.testkit.VirtualTime;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/**
 * Two nodes with the same keys, in one thread and in virtual time. A round of anti-entropy repairs
 * the writes that one of them missed, and its messages are counted. The counts are deterministic.
 */
final class TwoReplicas {

    /** Both nodes store every key. */
    static final int REPLICA_COUNT = 2;

    static final int PARTITIONS = 64;

    private static final int MAX_PENDING_UPDATES = 512;

    /** The virtual time after which a wait is considered stuck. */
    private static final long TIMEOUT_NANOS = 3_600_000_000_000L;

    private static final List<NodeId> IDS = List.of(new NodeId("n1"), new NodeId("n2"));

    private final VirtualTime time = new VirtualTime();
    private final CountingTransport transport = new CountingTransport(time);
    private final List<InMemoryNode> replicas;
    private final int valueBytes;
    private int keys;
    private int newestVersion = 1;
    private int pendingUpdates;
    private int lastRound;

    /**
     * Starts two empty replicas.
     *
     * @param valueBytes the length of every value that they will store
     */
    TwoReplicas(int valueBytes) {
        this.valueBytes = valueBytes;
        List<Member> members = IDS.stream().map(id -> new Member(id, "default", 1)).toList();
        Ring ring = Ring.initial(members, PARTITIONS);
        SplittableRandom random = new SplittableRandom(1);
        this.replicas =
                IDS.stream()
                        .map(id ->
                                new InMemoryNode(
                                        id,
                                        ring,
                                        time,
                                        random.split(),
                                        (to, message) -> send(id, to, message)))
                        .toList();
        replicas.forEach(replica -> replica.node().start());
        replicas.getFirst().node().peerListener().onConnected(IDS.getLast());
        replicas.getLast().node().peerListener().onConnected(IDS.getFirst());
        runUntil(() -> replicas.stream().allMatch(replica -> replica.node().isVerified()));
    }

    private void send(NodeId from, NodeId to, Message message) {
        transport.send(
                message,
                received ->
                        replicas.get(IDS.indexOf(to))
                                .node()
                                .peerListener()
                                .onMessage(from, received));
    }

    /** Adds the same new keys to both replicas, until they have {@code keyCount} keys. */
    void fill(int keyCount) {
        for (; keys < keyCount; keys++) {
            KeyVersion version = KeyVersion.of(keys, 1, valueBytes);
            replicas.forEach(replica -> store(replica, version));
        }
        runUntil(() -> pendingUpdates == 0);
    }

    /**
     * Writes a newer version of evenly spaced keys to only one replica each. It alternates between
     * the replicas, so that repair must send data in both directions.
     *
     * @return the total size of the new records, in bytes
     */
    private long diverge(int count) {
        newestVersion++;
        long bytes = 0;
        for (int i = 0; i < count; i++) {
            int key = (int) ((long) i * keys / count);
            KeyVersion version = KeyVersion.of(key, newestVersion, valueBytes);
            store(replicas.get(i % replicas.size()), version);
            bytes += version.storedBytes();
        }
        runUntil(() -> pendingUpdates == 0);
        return bytes;
    }

    private void store(InMemoryNode replica, KeyVersion version) {
        pendingUpdates++;
        replica.store(
                version,
                new UpdateListener() {
                    @Override
                    public void onCompleted(UpdateOutcome outcome) {
                        if (!(outcome instanceof UpdateOutcome.Durable)) {
                            throw new IllegalStateException("the write failed: " + outcome);
                        }
                        pendingUpdates--;
                    }
                });
        if (pendingUpdates >= MAX_PENDING_UPDATES) {
            runUntil(() -> pendingUpdates == 0);
        }
    }

    /**
     * Makes the replicas differ in this many keys, and counts the traffic of a repair round that
     * the first replica starts.
     */
    RepairRoundCost measureRepairRound(int differing) {
        long differingBytes = diverge(differing);
        transport.reset();
        int[] round = {0};
        replicas.getFirst().node().repair().startRound(number -> round[0] = number);
        runUntil(() -> isRoundFinished(round[0]));
        lastRound = round[0];
        AntiEntropyStatus status = status();
        return new RepairRoundCost(
                keys,
                differing,
                status.keysRepaired(),
                transport.messages(),
                transport.bytes(),
                transport.bytes(RepairMessageKind.TREES),
                transport.bytes(RepairMessageKind.VERSIONS),
                transport.bytes(RepairMessageKind.OBJECTS),
                differingBytes);
    }

    private boolean isRoundFinished(int round) {
        AntiEntropyStatus status = status();
        return round > lastRound && status.round() == round && !status.running();
    }

    private AntiEntropyStatus status() {
        return replicas.getFirst().node().repair().antiEntropyStatus();
    }

    private void runUntil(BooleanSupplier condition) {
        long deadline = time.nanos() + TIMEOUT_NANOS;
        while (!condition.getAsBoolean()) {
            if (time.nanos() > deadline || !time.step()) {
                throw new IllegalStateException("the replicas stalled or timed out");
            }
        }
    }
}
