package coterie.cluster.gossip;

import coterie.cluster.environment.Event;
import coterie.cluster.message.Gossip;
import coterie.cluster.message.MessageCodec;
import coterie.cluster.message.Rumour;
import coterie.cluster.testkit.Network;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;

/**
 * Simulates only the gossip layer of many nodes, in virtual time. Messages are delayed and may be
 * lost, and nodes can be stopped, isolated or starved of CPU. It measures traffic and records which
 * members each node considers unreachable.
 */
final class GossipSimulation {

    private static final MessageCodec CODEC = new MessageCodec();

    static final long SECOND = 1_000_000_000L;
    private static final long MILLIS = 1_000_000L;

    final List<GossipNode> nodes = new ArrayList<>();
    final Map<Event, Integer> eventCounts = new EnumMap<>(Event.class);
    private final Map<NodeId, GossipNode> byName = new TreeMap<>();
    private final VirtualTime time = new VirtualTime();
    private final Network network;
    private final SplittableRandom random;
    private final Set<NodeId> falselyDeclaredDead = new TreeSet<>();
    long messages;
    long bytes;
    long maxMessageBytes;

    GossipSimulation(int size, double lossRate, GossipSettings settings, long seed) {
        this.random = new SplittableRandom(seed);
        this.network = new Network(time, random);
        network.setDelay(MILLIS / 2, 5 * MILLIS);
        network.setFaults(lossRate, 0);
        List<NodeId> members = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            members.add(new NodeId("node-" + (1_000 + i)));
        }
        members.forEach(name -> add(name, members, settings));
    }

    /** Adds a node with this member list. */
    GossipNode add(NodeId name, List<NodeId> members, GossipSettings settings) {
        GossipNode node = new GossipNode(name, random.split());
        nodes.add(node);
        byName.put(name, node);
        node.join(members, settings);
        return node;
    }

    final class GossipNode implements GossipPort, GossipListener {
        final NodeId name;
        private final RandomGenerator nodeRandom;
        private Gossiper gossiper;
        final Map<NodeId, Long> unreachableSince = new TreeMap<>();
        final Map<NodeId, Long> sentCounts = new TreeMap<>();
        final Map<NodeId, Long> hintPingSentAt = new TreeMap<>();
        long oldestHintAgeMillis = Gossip.Pong.NO_HINT;
        Epoch epoch = Epoch.FIRST;
        int falsePositives;
        int refutations;
        boolean up = true;
        boolean isolated;

        /**
         * Simulates CPU starvation: the maximum extra delay before this node processes a message.
         */
        long maxReceiveDelayNanos;

        @SuppressWarnings("NullAway.Init") // join() is called right after construction
        GossipNode(NodeId name, RandomGenerator nodeRandom) {
            this.name = name;
            this.nodeRandom = nodeRandom;
        }

        private void join(List<NodeId> members, GossipSettings settings) {
            gossiper = new Gossiper(name, members, settings, this, this);
        }

        Gossiper gossiper() {
            return gossiper;
        }

        boolean considersDead(GossipNode other) {
            return gossiper.stateOf(other.name) == Rumour.State.DEAD;
        }

        @Override
        public long nanos() {
            return time.nanos();
        }

        @Override
        public void schedule(long delayNanos, Runnable task) {
            time.schedule(
                    delayNanos,
                    () -> {
                        if (up) {
                            task.run();
                        }
                    });
        }

        @Override
        public RandomGenerator random() {
            return nodeRandom;
        }

        @Override
        public void send(NodeId to, Gossip message) {
            int size = CODEC.toBytes(message).length;
            messages++;
            sentCounts.merge(to, 1L, Long::sum);
            bytes += size + Integer.BYTES;
            maxMessageBytes = Math.max(maxMessageBytes, size);
            GossipNode peer = node(to);
            if (!isolated) {
                network.send(name, to, () -> peer.receive(name, message));
            }
        }

        private void receive(NodeId from, Gossip message) {
            if (isolated || !up) {
                return;
            }
            if (maxReceiveDelayNanos == 0) {
                gossiper.onMessage(from, message);
            } else {
                long delayNanos =
                        nodeRandom.nextLong(maxReceiveDelayNanos / 4, maxReceiveDelayNanos);
                time.schedule(delayNanos, () -> gossiper.onMessage(from, message));
            }
        }

        @Override
        public Epoch epoch() {
            return epoch;
        }

        @Override
        public long oldestHintAgeMillis() {
            return oldestHintAgeMillis;
        }

        @Override
        public void recordEvent(Event event) {
            eventCounts.merge(event, 1, Integer::sum);
            if (event == Event.SUSPICION_REFUTED) {
                refutations++;
            }
        }

        @Override
        public void onReachabilityChanged(NodeId member, boolean reachable) {
            if (reachable) {
                unreachableSince.remove(member);
            } else {
                unreachableSince.put(member, now());
                GossipNode peer = node(member);
                if (peer.up && !peer.isolated && up && !isolated) {
                    falsePositives++;
                    falselyDeclaredDead.add(member);
                }
            }
        }

        @Override
        public void onOldestHintReported(NodeId member, long pingSentAtNanos, long ageMillis) {
            if (ageMillis >= 0) {
                hintPingSentAt.put(member, pingSentAtNanos);
            }
        }

        @Override
        public void onNewerEpoch(NodeId from, Epoch newerEpoch) {}
    }

    GossipNode node(NodeId name) {
        GossipNode node = byName.get(name);
        if (node == null) {
            throw new IllegalArgumentException("no node " + name);
        }
        return node;
    }

    void start() {
        nodes.forEach(node -> node.gossiper().start());
    }

    long now() {
        return time.nanos();
    }

    void advanceTime(long nanos) {
        time.advanceNanos(nanos);
    }

    /** Whether any node ever considered this node dead while it was running and connected. */
    boolean wasFalselyDeclaredDead(GossipNode node) {
        return falselyDeclaredDead.contains(node.name);
    }

    int falsePositives() {
        return nodes.stream().mapToInt(node -> node.falsePositives).sum();
    }

    int eventCount(Event event) {
        return eventCounts.getOrDefault(event, 0);
    }
}
