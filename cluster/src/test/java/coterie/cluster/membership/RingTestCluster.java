package coterie.cluster.membership;

import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.message.ConsensusMessage;
import coterie.cluster.message.LeaseGrant;
import coterie.cluster.message.Message;
import coterie.cluster.message.MessageCodec;
import coterie.cluster.message.RingReport;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.metadata.MemberAddress;
import coterie.cluster.migration.StoredMetadata;
import coterie.cluster.paxos.DurableStateCodec;
import coterie.cluster.paxos.PaxosLog;
import coterie.cluster.settings.RingSettings;
import coterie.cluster.status.Health;
import coterie.cluster.testkit.Network;
import coterie.consensus.Snapshot;
import coterie.ring.Epoch;
import coterie.ring.IncomingReplica;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.ring.Topology;
import coterie.storage.binary.MalformedException;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/**
 * Simulates ring changes. Each node runs a real metadata log and {@link RingController}, with a
 * drifting clock, over a network that can delay, drop and partition. Shards are replaced by timers
 * for adopting a ring, fetching and handing over.
 *
 * <p>Three invariants are checked continuously. Among the nodes that may serve strict requests,
 * every node writes to each ring from which another reads. No node starts fetching while another
 * may serve with an earlier epoch. No node reads from a new ring before its replicas are fetched.
 */
final class RingTestCluster {

    private static final MessageCodec CODEC = new MessageCodec();

    static final long MILLIS = 1_000_000;
    static final long SECOND = 1_000 * MILLIS;
    static final RingSettings SETTINGS = new RingSettings(10 * SECOND, 3);

    private final SplittableRandom random;
    final VirtualTime time = new VirtualTime();
    final Network network;
    final SortedMap<NodeId, RingTestNode> runningNodes = new TreeMap<>();
    private final SortedMap<NodeId, byte[]> disks = new TreeMap<>();

    /** The nodes' disk ids, for tests that assign them. */
    final SortedMap<NodeId, Long> diskIds = new TreeMap<>();

    private final SortedMap<Epoch, SortedSet<NodeId>> fetchedByEpoch = new TreeMap<>();
    private final SortedMap<NodeId, Health> health = new TreeMap<>();
    final Set<NodeId> isolatedNodes;
    final List<Membership> membershipHistory = new ArrayList<>();

    /** Overrides of the default lease duration, which apply at a node's next start. */
    final SortedMap<NodeId, Long> leaseNanos = new TreeMap<>();

    /** Planted fault: a node uses its own lease duration instead of the cluster's. */
    boolean usesLocalLeaseSetting;

    /** Planted fault: non-voters appear unreachable, so no voter can be replaced. */
    boolean nonVotersSeemUnreachable;

    boolean areFetchesStalled;
    boolean areHandoversStalled;

    /** See {@code MetadataLogListener.mayUpgrade}. */
    boolean mayUpgrade = true;

    /** See {@code MetadataLogListener.mayMigrate}. */
    boolean mayMigrate = true;

    /** The nodes that act like the last release, which knows no migration. */
    final Set<NodeId> onLastRelease = new TreeSet<>();

    RingTestCluster(long seed, int initialMembers) {
        this(seed, initialMembers, UnaryOperator.identity());
    }

    /**
     * @param history turns the metadata of a new cluster into that with which the nodes start
     */
    RingTestCluster(long seed, int initialMembers, UnaryOperator<ClusterMetadata> history) {
        this.random = new SplittableRandom(seed);
        this.network = new Network(time, random);
        this.isolatedNodes = network.isolated();
        network.setDelay(1, 20 * MILLIS);
        List<NodeId> nodes = new ArrayList<>();
        for (int i = 1; i <= initialMembers; i++) {
            nodes.add(new NodeId("n" + i));
        }
        ClusterMetadata initial =
                ClusterMetadata.initial(
                        Ring.initial(nodes.stream().map(Member::of).toList(), 16),
                        Map.of(
                                nodes.getLast(),
                                new MemberAddress(new HostPort("old", 9101), null)));
        initial = history.apply(initial);
        membershipHistory.add(initial.membership());
        for (NodeId node : nodes) {
            disks.put(
                    node,
                    DurableStateCodec.encode(
                            PaxosLog.initialState(
                                    BootstrapSnapshot.snapshot(initial, SETTINGS.voters()),
                                    random)));
            start(node);
        }
    }

    long now() {
        return time.nanos();
    }

    SplittableRandom random() {
        return random;
    }

    /** Starts a node from the state on its disk. */
    void start(NodeId node) {
        try {
            RingTestNode runningNode =
                    new RingTestNode(this, node, DurableStateCodec.decode(disk(node)));
            crash(node);
            runningNodes.put(node, runningNode);
            runningNode.start();
        } catch (MalformedException e) {
            throw new IllegalStateException(e);
        }
    }

    private byte[] disk(NodeId node) {
        return disks.computeIfAbsent(
                node, _ -> DurableStateCodec.encode(PaxosLog.initialState(Snapshot.EMPTY, random)));
    }

    Health healthOf(NodeId node) {
        return health.getOrDefault(node, Health.HEALTHY);
    }

    /** Makes the node's disk behave accordingly, and tells all nodes. */
    void setHealth(NodeId node, Health newHealth) {
        health.put(node, newHealth);
        runningNodes
                .values()
                .forEach(peer -> peer.environment.post(peer.controller::onHealthChanged));
    }

    /** Ends the node's isolation, and reports its new connections to it. */
    void reconnect(NodeId node) {
        isolatedNodes.remove(node);
        for (NodeId peer : runningNodes.keySet()) {
            if (!peer.equals(node)) {
                node(node).metadataLog.onConnected(peer);
                node(node).controller.onConnected(peer);
            }
        }
    }

    void store(NodeId node, byte[] state) {
        disks.put(node, state);
    }

    /** Crashes the node, and erases its metadata log. */
    void wipe(NodeId node) {
        crash(node);
        disks.remove(node);
    }

    void crash(NodeId node) {
        RingTestNode crashed = runningNodes.remove(node);
        if (crashed != null) {
            crashed.environment.crash();
        }
    }

    /** Starts a node with an empty disk, which fetches the log from an existing member. */
    void startAndCatchUp(NodeId node, NodeId contact) {
        start(node);
        node(node).metadataLog.catchUp(contact);
    }

    RingTestNode node(NodeId node) {
        RingTestNode runningNode = runningNodes.get(node);
        if (runningNode == null) {
            throw new IllegalStateException(node + " is down");
        }
        return runningNode;
    }

    /** Gives the node a new disk id, but keeps its stored log. */
    void replaceDisk(NodeId node, long id) {
        diskIds.put(node, id);
        RingTestNode runningNode = runningNodes.get(node);
        if (runningNode != null) {
            runningNode.registration.onDiskId(id);
            runningNode.registration.requestStrongKeys();
        }
    }

    List<ProposalResult> propose(NodeId proposer, Command command) {
        List<ProposalResult> results = new ArrayList<>();
        node(proposer).metadataLog.propose(command, 20 * SECOND, results::add);
        return results;
    }

    List<ProposalResult> propose(NodeId proposer, RingChange change) {
        return propose(proposer, new Command.Begin(change, null));
    }

    void advanceNanos(long nanos) {
        time.advanceNanos(nanos);
    }

    void send(NodeId from, NodeId to, Message message) {
        byte[] bytes = CODEC.toBytes(message);
        network.send(
                from,
                to,
                () -> {
                    RingTestNode runningNode = runningNodes.get(to);
                    if (runningNode != null) {
                        runningNode.environment.run(
                                () -> deliver(from, runningNode, CODEC.fromBytes(bytes)));
                    }
                });
    }

    boolean isReachable(NodeId from, NodeId to) {
        return from.equals(to) || (runningNodes.containsKey(to) && !network.isBlocked(from, to));
    }

    private void deliver(NodeId from, RingTestNode runningNode, Message message) {
        switch (message) {
            case ConsensusMessage consensus ->
                    runningNode.metadataLog.onMessage(from, consensus.message());
            case RingReport report -> runningNode.controller.onMessage(from, report);
            case LeaseGrant grant -> runningNode.controller.onMessage(from, grant);
            default -> throw new IllegalStateException("unexpected " + message);
        }
        checkQuorumsIntersect();
    }

    /** Checks the invariants after a node has adopted new metadata. */
    void onAdopted(ClusterMetadata state) {
        Membership membership = state.membership();
        long latestEpoch = membershipHistory.getLast().epoch().value();
        if (membership.epoch().value() > latestEpoch) {
            membershipHistory.add(membership);
        }
        PendingRingChange change = membership.pendingChange();
        if (change != null && change.step() == PendingRingChange.Step.SWITCH) {
            Epoch beginEpoch = beginEpochBefore(membership.epoch());
            for (NodeId node : nodesWithNewReplicas(membership)) {
                if (!fetchedByEpoch.getOrDefault(beginEpoch, new TreeSet<>()).contains(node)) {
                    throw new AssertionError(
                            "reads use "
                                    + node
                                    + " before it has fetched its replicas for epoch "
                                    + beginEpoch);
                }
            }
        }
        checkQuorumsIntersect();
    }

    /** The latest earlier epoch in which a ring change was at its first step. */
    private Epoch beginEpochBefore(Epoch switchEpoch) {
        Epoch beginEpoch = Epoch.FIRST;
        for (Membership membership : membershipHistory) {
            PendingRingChange change = membership.pendingChange();
            boolean isFirstStep = change != null && change.step() == PendingRingChange.Step.BEGIN;
            if (isFirstStep && membership.epoch().compareTo(switchEpoch) < 0) {
                beginEpoch = membership.epoch();
            }
        }
        return beginEpoch;
    }

    static SortedSet<NodeId> nodesWithNewReplicas(Membership membership) {
        SortedSet<NodeId> nodes = new TreeSet<>();
        PendingRingChange change = membership.pendingChange();
        if (change != null) {
            IncomingReplica.between(membership.ring(), change.targetRing())
                    .forEach(replica -> nodes.add(replica.node()));
        }
        return nodes;
    }

    void onFetchStarted(NodeId node, Epoch beginEpoch) {
        for (RingTestNode runningNode : runningNodes.values()) {
            if (runningNode.mayServeStrict() && runningNode.epoch().compareTo(beginEpoch) < 0) {
                throw new AssertionError(
                        node
                                + " starts fetching in epoch "
                                + beginEpoch
                                + " while "
                                + runningNode.self
                                + " still serves an earlier epoch");
            }
        }
    }

    void onFetchCompleted(NodeId node, Epoch beginEpoch) {
        fetchedByEpoch.computeIfAbsent(beginEpoch, _ -> new TreeSet<>()).add(node);
    }

    private void checkQuorumsIntersect() {
        for (RingTestNode reader : runningNodes.values()) {
            for (RingTestNode writer : runningNodes.values()) {
                long epochDistance = Math.abs(reader.epoch().value() - writer.epoch().value());
                if (epochDistance > 1 && reader.mayServeStrict() && writer.mayServeStrict()) {
                    checkQuorumsIntersect(reader, writer);
                }
            }
        }
    }

    private static void checkQuorumsIntersect(RingTestNode reader, RingTestNode writer) {
        Ring readRing = reader.topology().readRing();
        Topology writeTopology = writer.topology();
        Ring extraWriteRing = writeTopology.extraWriteRing();
        if (!writeTopology.readRing().hasSamePreferenceLists(readRing)
                && (extraWriteRing == null || !extraWriteRing.hasSamePreferenceLists(readRing))) {
            throw new AssertionError(
                    reader.self
                            + " reads in epoch "
                            + reader.epoch()
                            + ", and "
                            + writer.self
                            + " writes in epoch "
                            + writer.epoch());
        }
    }

    /**
     * Whether all running members have identical metadata, and have adopted the membership's epoch.
     */
    boolean hasConvergedOn(Membership membership) {
        byte[] expected = null;
        for (NodeId node : membership.states().keySet()) {
            RingTestNode runningNode = runningNodes.get(node);
            ClusterMetadata state = runningNode == null ? null : runningNode.metadataLog.state();
            if (runningNode != null && state != null) {
                byte[] bytes = StoredMetadata.encode(state);
                expected = expected == null ? bytes : expected;
                if (!Arrays.equals(expected, bytes)
                        || !runningNode.epoch().equals(membership.epoch())) {
                    return false;
                }
            }
        }
        return true;
    }
}
