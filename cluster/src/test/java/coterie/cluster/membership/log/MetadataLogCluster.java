package coterie.cluster.membership.log;

import coterie.cluster.membership.BootstrapSnapshot;
import coterie.cluster.message.ConsensusMessage;
import coterie.cluster.message.Message;
import coterie.cluster.message.MessageCodec;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.MetadataCodec;
import coterie.cluster.paxos.DurableStateCodec;
import coterie.cluster.paxos.PaxosLog;
import coterie.cluster.testkit.FakeEnvironment;
import coterie.cluster.testkit.Network;
import coterie.cluster.testkit.TestMetadata;
import coterie.consensus.LogState;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.storage.binary.MalformedException;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the metadata log on several nodes in virtual time, with three voters by default. The
 * network delays, reorders and can drop messages. Saves take time, and a crash loses an unfinished
 * save.
 */
final class MetadataLogCluster {

    private static final MessageCodec CODEC = new MessageCodec();

    static final long MILLIS = 1_000_000;

    private final SplittableRandom random;
    private final VirtualTime time = new VirtualTime();
    final Network network;
    private final SortedMap<NodeId, MetadataLogProcess> runningNodes = new TreeMap<>();
    private final SortedMap<NodeId, byte[]> disks = new TreeMap<>();
    private final SortedMap<Integer, byte[]> statesByCommandCount = new TreeMap<>();
    private final SortedMap<NodeId, Integer> appliedCounts = new TreeMap<>();
    private final List<NodeId> nodes = new ArrayList<>();
    private final ClusterMetadata initial;
    private final int maxVoters;
    boolean areDisksHung;
    final List<String> sentWhileDisksHung = new ArrayList<>();
    final List<String> decodeErrors = new ArrayList<>();
    int saves;

    MetadataLogCluster(long seed, int size) {
        this(seed, size, 3);
    }

    /**
     * @param maxVoters the maximum number of initial voters
     */
    MetadataLogCluster(long seed, int size, int maxVoters) {
        this.random = new SplittableRandom(seed);
        this.network = new Network(time, random);
        network.setDelay(1, 20 * MILLIS);
        this.maxVoters = maxVoters;
        for (int i = 1; i <= size; i++) {
            nodes.add(new NodeId("n" + i));
        }
        this.initial = TestMetadata.of(Ring.initial(nodes.stream().map(Member::of).toList(), 8));
        nodes.forEach(this::start);
    }

    List<NodeId> nodes() {
        return nodes;
    }

    /** One run of a node's process. */
    final class MetadataLogProcess implements MetadataLogListener {
        private final NodeId self;
        final FakeEnvironment environment = new FakeEnvironment(time, random.split(), this::send);
        final MetadataLog metadataLog;
        private @Nullable Runnable pendingSave;

        MetadataLogProcess(NodeId self, LogState storedState) {
            this.self = self;
            this.metadataLog = new MetadataLog(self, storedState, this::save, environment, this);
        }

        private void save(byte[] state, Runnable onDurable) {
            if (pendingSave != null) {
                throw new IllegalStateException("a save is already in progress");
            }
            pendingSave = onDurable;
            saves++;
            completeSaveLater(state, onDurable);
        }

        private void completeSaveLater(byte[] state, Runnable onDurable) {
            environment.runAfter(
                    random.nextLong(10 * MILLIS),
                    () -> {
                        if (areDisksHung) {
                            completeSaveLater(state, onDurable);
                        } else {
                            disks.put(self, state);
                            pendingSave = null;
                            onDurable.run();
                        }
                    });
        }

        private void send(NodeId to, Message message) {
            byte[] bytes = CODEC.toBytes(message);
            if (areDisksHung && message instanceof ConsensusMessage consensus) {
                sentWhileDisksHung.add(consensus.message().getClass().getSimpleName());
            }
            network.send(self, to, () -> deliver(self, to, bytes));
        }

        /**
         * Each test command sets a different bucket, so the number of buckets is the number of
         * applied commands.
         */
        @Override
        public void onMetadataChanged(ClusterMetadata state) {
            int commands = state.buckets().size();
            byte[] bytes = MetadataCodec.encode(state);
            byte[] expected = statesByCommandCount.putIfAbsent(commands, bytes);
            if (expected != null && !Arrays.equals(expected, bytes)) {
                throw new AssertionError(
                        "nodes have different metadata after " + commands + " commands");
            }
            Integer previousCount = appliedCounts.put(self, commands);
            if (previousCount != null && commands < previousCount) {
                throw new AssertionError(
                        self
                                + " reverted its applied command count from "
                                + previousCount
                                + " to "
                                + commands);
            }
        }

        @Override
        public void recordEvent(Enum<?> event) {}

        @Override
        public void onUndecodable(String reason) {
            decodeErrors.add(reason);
        }
    }

    private void deliver(NodeId from, NodeId to, byte[] bytes) {
        MetadataLogProcess runningNode = runningNodes.get(to);
        if (runningNode != null) {
            runningNode.metadataLog.onMessage(
                    from, ((ConsensusMessage) CODEC.fromBytes(bytes)).message());
        }
    }

    MetadataLogProcess node(NodeId node) {
        MetadataLogProcess runningNode = runningNodes.get(node);
        if (runningNode == null) {
            throw new IllegalStateException(node + " is down");
        }
        return runningNode;
    }

    boolean isUp(NodeId node) {
        return runningNodes.containsKey(node);
    }

    void start(NodeId node) {
        byte[] disk =
                disks.computeIfAbsent(
                        node,
                        _ ->
                                DurableStateCodec.encode(
                                        PaxosLog.initialState(
                                                BootstrapSnapshot.snapshot(initial, maxVoters),
                                                random)));
        try {
            MetadataLogProcess runningNode =
                    new MetadataLogProcess(node, DurableStateCodec.decode(disk));
            crash(node);
            runningNodes.put(node, runningNode);
            ClusterMetadata metadata = runningNode.metadataLog.state();
            if (metadata != null) {
                runningNode.onMetadataChanged(metadata);
            }
            runningNode.metadataLog.start();
        } catch (MalformedException e) {
            throw new IllegalStateException(e);
        }
    }

    void crash(NodeId node) {
        MetadataLogProcess crashed = runningNodes.remove(node);
        if (crashed != null) {
            crashed.environment.crash();
        }
    }

    byte[] copyDisk(NodeId node) {
        return Objects.requireNonNull(disks.get(node));
    }

    /** Replaces the disk of a stopped node with an earlier copy. */
    void restoreDisk(NodeId node, byte[] copy) {
        disks.put(node, copy);
        appliedCounts.remove(node);
    }

    void wipe(NodeId node) {
        disks.remove(node);
        appliedCounts.remove(node);
    }

    void advanceNanos(long nanos) {
        time.advanceNanos(nanos);
    }

    byte[] state(NodeId node) {
        ClusterMetadata state = node(node).metadataLog.state();
        return state == null ? new byte[0] : MetadataCodec.encode(state);
    }

    boolean allAgree() {
        byte[] first = state(nodes.getFirst());
        return nodes.stream().allMatch(node -> Arrays.equals(state(node), first));
    }
}
