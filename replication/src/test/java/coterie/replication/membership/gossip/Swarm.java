package coterie.replication.membership.gossip;

import coterie.replication.shard.Event;
import coterie.replication.testkit.Frames;
import coterie.replication.testkit.Network;
import coterie.replication.transport.message.Gossip;
import coterie.replication.transport.message.Rumour;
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
 * Many nodes' gossip and nothing else, in virtual time: every message takes some milliseconds, some
 * are lost, some nodes are dead or starved. Counts what they say and what they come to believe.
 */
final class Swarm {

    static final long SECOND = 1_000_000_000L;
    private static final long MILLIS = 1_000_000L;

    final List<One> nodes = new ArrayList<>();
    final Map<Event, Integer> marks = new EnumMap<>(Event.class);
    private final Map<NodeId, One> byName = new TreeMap<>();
    private final VirtualTime time = new VirtualTime();
    private final Network network;
    private final SplittableRandom random;
    private final Set<NodeId> everLost = new TreeSet<>();
    long messages;
    long bytes;
    long longestMessage;

    Swarm(int size, double loss, GossipSettings settings, long seed) {
        this.random = new SplittableRandom(seed);
        this.network = new Network(time, random);
        network.setDelay(MILLIS / 2, 5 * MILLIS);
        network.setFaults(loss, 0);
        List<NodeId> names = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            names.add(new NodeId("node-" + (1_000 + i)));
        }
        names.forEach(name -> add(name, names, settings));
    }

    /** A node that knows of these members. */
    One add(NodeId name, List<NodeId> names, GossipSettings settings) {
        One one = new One(name, random.split());
        nodes.add(one);
        byName.put(name, one);
        one.join(names, settings);
        return one;
    }

    /** One node of the swarm. */
    final class One implements GossipPort, GossipListener {
        final NodeId name;
        private final RandomGenerator own;
        private Gossiper gossiper;
        final Map<NodeId, Long> lostAt = new TreeMap<>();
        final Map<NodeId, Long> sentTo = new TreeMap<>();
        final Map<NodeId, Long> hintAsked = new TreeMap<>();
        long hintMillis = Gossip.Pong.NO_HINT;
        Epoch epoch = Epoch.FIRST;
        int load;
        int falseDeaths;
        int refutations;
        boolean up = true;
        boolean silent;

        /** How much later than others it gets to see a message, at most: it lacks CPU time. */
        long starvedNanos;

        @SuppressWarnings("NullAway.Init") // joins at once
        One(NodeId name, RandomGenerator own) {
            this.name = name;
            this.own = own;
        }

        private void join(List<NodeId> names, GossipSettings settings) {
            gossiper = new Gossiper(name, names, settings, this, this);
        }

        Gossiper gossiper() {
            return gossiper;
        }

        boolean believesDead(One other) {
            return gossiper.stateOf(other.name) == Rumour.State.DEAD;
        }

        @Override
        public long nanos() {
            return time.nanos();
        }

        @Override
        public void after(long delayNanos, Runnable task) {
            time.later(
                    delayNanos,
                    () -> {
                        if (up) {
                            task.run();
                        }
                    });
        }

        @Override
        public RandomGenerator random() {
            return own;
        }

        @Override
        public void send(NodeId to, Gossip message) {
            int size = Frames.encode(message).length;
            messages++;
            sentTo.merge(to, 1L, Long::sum);
            bytes += size + Frames.HEADER_BYTES;
            longestMessage = Math.max(longestMessage, size);
            One there = of(to);
            if (!silent) {
                network.send(name, to, () -> there.arrive(name, message));
            }
        }

        private void arrive(NodeId from, Gossip message) {
            if (silent || !up) {
                return;
            }
            if (starvedNanos == 0) {
                gossiper.received(from, message);
            } else {
                long wait = own.nextLong(starvedNanos / 4, starvedNanos);
                time.later(wait, () -> gossiper.received(from, message));
            }
        }

        @Override
        public Epoch epoch() {
            return epoch;
        }

        @Override
        public int load() {
            return load;
        }

        @Override
        public long oldestHintMillis() {
            return hintMillis;
        }

        @Override
        public void happened(Event event) {
            marks.merge(event, 1, Integer::sum);
            if (event == Event.SUSPICION_REFUTED) {
                refutations++;
            }
        }

        @Override
        public void reachable(NodeId member, boolean reachable) {
            if (reachable) {
                lostAt.remove(member);
            } else {
                lostAt.put(member, now());
                One there = of(member);
                if (there.up && !there.silent && up && !silent) {
                    falseDeaths++;
                    everLost.add(member);
                }
            }
        }

        @Override
        public void heardOldestHint(NodeId member, long askedAtNanos, long ageMillis) {
            if (ageMillis >= 0) {
                hintAsked.put(member, askedAtNanos);
            }
        }

        @Override
        public void heardNewerEpoch(NodeId from, Epoch heard) {}
    }

    One of(NodeId name) {
        One one = byName.get(name);
        if (one == null) {
            throw new IllegalArgumentException("no node " + name);
        }
        return one;
    }

    void start() {
        nodes.forEach(one -> one.gossiper().start());
    }

    long now() {
        return time.nanos();
    }

    /** Lets time pass. */
    void pass(long nanos) {
        time.advance(nanos);
    }

    /** Whether anybody ever counted the node as dead while it was there. */
    boolean everLost(One one) {
        return everLost.contains(one.name);
    }

    int falseDeaths() {
        return nodes.stream().mapToInt(one -> one.falseDeaths).sum();
    }

    int mark(Event event) {
        return marks.getOrDefault(event, 0);
    }
}
