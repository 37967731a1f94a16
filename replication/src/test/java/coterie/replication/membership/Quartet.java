package coterie.replication.membership;

import coterie.consensus.LogState;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.MetadataCodec;
import coterie.replication.membership.paxos.DurableStateCodec;
import coterie.replication.membership.paxos.PaxosLog;
import coterie.replication.testkit.FakeEnvironment;
import coterie.replication.testkit.Frames;
import coterie.replication.testkit.Network;
import coterie.replication.transport.message.ConsensusMessage;
import coterie.replication.transport.message.Message;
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
 * Nodes of which three vote, over a network that loses, delays and reorders, with disks that take
 * their time and forget what was not durable. Time is virtual.
 */
final class Quartet {

    static final long MILLIS = 1_000_000;

    private final SplittableRandom random;
    private final VirtualTime time = new VirtualTime();
    final Network network;
    private final SortedMap<NodeId, Life> lives = new TreeMap<>();
    private final SortedMap<NodeId, byte[]> disks = new TreeMap<>();
    private final SortedMap<Integer, byte[]> states = new TreeMap<>();
    private final SortedMap<NodeId, Integer> reached = new TreeMap<>();
    private final List<NodeId> nodes = new ArrayList<>();
    private final ClusterMetadata initial;
    private final int voters;
    boolean disksStandStill;
    final List<String> saidUnsaved = new ArrayList<>();
    final List<String> notUnderstood = new ArrayList<>();
    int saves;

    Quartet(long seed, int size) {
        this(seed, size, 3);
    }

    /**
     * @param voters how many vote at first, at most
     */
    Quartet(long seed, int size, int voters) {
        this.random = new SplittableRandom(seed);
        this.network = new Network(time, random);
        network.setDelay(1, 20 * MILLIS);
        this.voters = voters;
        for (int i = 1; i <= size; i++) {
            nodes.add(new NodeId("n" + i));
        }
        this.initial =
                ClusterMetadata.initial(Ring.initial(nodes.stream().map(Member::of).toList(), 8));
        nodes.forEach(this::start);
    }

    List<NodeId> nodes() {
        return nodes;
    }

    /** One life of a node. */
    final class Life implements MetadataLogListener {
        private final NodeId self;
        final FakeEnvironment environment = new FakeEnvironment(time, random.split(), this::send);
        final MetadataLog metadataLog;
        private @Nullable Runnable unfinished;

        Life(NodeId self, LogState found) {
            this.self = self;
            this.metadataLog = new MetadataLog(self, found, this::save, environment, this);
        }

        private void save(byte[] state, Runnable durable) {
            if (unfinished != null) {
                throw new IllegalStateException("two saves at once");
            }
            unfinished = durable;
            saves++;
            finish(state, durable);
        }

        private void finish(byte[] state, Runnable durable) {
            environment.later(
                    random.nextLong(10 * MILLIS),
                    () -> {
                        if (disksStandStill) {
                            finish(state, durable);
                        } else {
                            disks.put(self, state);
                            unfinished = null;
                            durable.run();
                        }
                    });
        }

        private void send(NodeId to, Message message) {
            byte[] bytes = Frames.encode(message);
            if (disksStandStill && message instanceof ConsensusMessage consensus) {
                saidUnsaved.add(consensus.message().getClass().getSimpleName());
            }
            network.send(self, to, () -> deliver(self, to, bytes));
        }

        /** Each command sets a bucket of its own: as many buckets, as many commands. */
        @Override
        public void agreed(ClusterMetadata state) {
            int commands = state.buckets().size();
            byte[] bytes = MetadataCodec.encode(state);
            byte[] others = states.putIfAbsent(commands, bytes);
            if (others != null && !Arrays.equals(others, bytes)) {
                throw new AssertionError("two states after " + commands + " commands");
            }
            Integer before = reached.put(self, commands);
            if (before != null && commands < before) {
                throw new AssertionError(self + " goes back from " + before + " to " + commands);
            }
        }

        @Override
        public void happened(Enum<?> event) {}

        @Override
        public void notUnderstood(String why) {
            notUnderstood.add(why);
        }
    }

    private void deliver(NodeId from, NodeId to, byte[] bytes) {
        Life life = lives.get(to);
        if (life != null) {
            life.metadataLog.received(from, ((ConsensusMessage) Frames.decode(bytes)).message());
        }
    }

    Life life(NodeId node) {
        Life life = lives.get(node);
        if (life == null) {
            throw new IllegalStateException(node + " is down");
        }
        return life;
    }

    boolean isUp(NodeId node) {
        return lives.containsKey(node);
    }

    void start(NodeId node) {
        byte[] disk =
                disks.computeIfAbsent(
                        node,
                        _ ->
                                DurableStateCodec.encode(
                                        PaxosLog.begin(
                                                BootstrapSnapshot.snapshot(initial, voters),
                                                random)));
        try {
            Life life = new Life(node, DurableStateCodec.decode(disk));
            crash(node);
            lives.put(node, life);
            ClusterMetadata known = life.metadataLog.state();
            if (known != null) {
                life.agreed(known);
            }
            life.metadataLog.start();
        } catch (MalformedException e) {
            throw new IllegalStateException(e);
        }
    }

    void crash(NodeId node) {
        Life gone = lives.remove(node);
        if (gone != null) {
            gone.environment.crash();
        }
    }

    /** What is on the node's disk, for {@link #putBack}. */
    byte[] copy(NodeId node) {
        return Objects.requireNonNull(disks.get(node));
    }

    /** Puts a copy in the place of what a node has that does not run. */
    void putBack(NodeId node, byte[] copy) {
        disks.put(node, copy);
        reached.remove(node);
    }

    void wipe(NodeId node) {
        disks.remove(node);
        reached.remove(node);
    }

    void run(long nanos) {
        time.advance(nanos);
    }

    byte[] state(NodeId node) {
        ClusterMetadata state = life(node).metadataLog.state();
        return state == null ? new byte[0] : MetadataCodec.encode(state);
    }

    boolean allAgree() {
        byte[] first = state(nodes.getFirst());
        return nodes.stream().allMatch(node -> Arrays.equals(state(node), first));
    }
}
