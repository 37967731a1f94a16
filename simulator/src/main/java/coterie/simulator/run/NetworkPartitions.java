package coterie.simulator.run;

import coterie.ring.NodeId;
import coterie.simulator.cluster.Scenario;
import coterie.simulator.cluster.SimulatedCluster;
import coterie.simulator.cluster.SimulatedProcess;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;

/** Creates network partitions of various shapes. Each adds to the existing ones. */
public final class NetworkPartitions {

    /** How many times a flapping connection changes between down and up. */
    private static final int FLAPS = 12;

    private static final long LONGEST_FLAP_NANOS = 400 * Scenario.MILLIS;

    private final SimulatedCluster cluster;
    private final SplittableRandom random;

    public NetworkPartitions(SimulatedCluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
    }

    void injectRandom() {
        List<NodeId> nodes = shuffledNodes();
        if (cluster.scenario().hasRegions() && random.nextBoolean()) {
            isolateRegion(cluster.regionOf(nodes.getFirst()));
            return;
        }
        switch (random.nextInt(10)) {
            case 0, 1 -> cluster.network().block(nodes.get(0), nodes.get(1));
            case 2, 3 -> disconnect(nodes.get(0), nodes.get(1));
            case 4, 5, 6 -> split(nodes);
            case 7 -> reduceToRing(nodes);
            case 8 -> reduceToStar(nodes);
            default -> flap(nodes.get(0), nodes.get(1), FLAPS);
        }
    }

    public void isolateRegion(String region) {
        for (NodeId node : cluster.nodes()) {
            for (NodeId peer : cluster.nodes()) {
                if (cluster.regionOf(node).equals(region)
                        && !cluster.regionOf(peer).equals(region)) {
                    disconnect(node, peer);
                }
            }
        }
    }

    /** The node's messages still arrive and its connections stay open, but nothing reaches it. */
    public void closePeerPort(NodeId node) {
        cluster.nodes().forEach(peer -> blockConnections(peer, node));
    }

    /**
     * Makes a link one-way. A node sends only on connections that it has opened, so {@code from}
     * loses its connection, while {@code to} stays connected and gets no replies.
     */
    public void blockConnections(NodeId from, NodeId to) {
        cluster.network().blockConnections(from, to);
        SimulatedProcess process = cluster.machine(from).process();
        if (process != null && !from.equals(to)) {
            process.link(to).onBlocked();
        }
    }

    /** Splits the nodes into two random groups. */
    public void split() {
        split(shuffledNodes());
    }

    private List<NodeId> shuffledNodes() {
        List<NodeId> nodes = new ArrayList<>(cluster.nodes());
        for (int i = nodes.size() - 1; i > 0; i--) {
            Collections.swap(nodes, i, random.nextInt(i + 1));
        }
        return nodes;
    }

    private void disconnect(NodeId node, NodeId peer) {
        cluster.network().block(node, peer);
        cluster.network().block(peer, node);
    }

    /** Blocks messages between two groups, in both directions or in only one. */
    private void split(List<NodeId> nodes) {
        boolean oneWay = random.nextInt(3) == 0;
        int splitIndex = random.nextInt(1, nodes.size());
        for (NodeId node : nodes.subList(0, splitIndex)) {
            for (NodeId peer : nodes.subList(splitIndex, nodes.size())) {
                cluster.network().block(node, peer);
                if (!oneWay) {
                    cluster.network().block(peer, node);
                }
            }
        }
    }

    /** Leaves each node connected only to its two neighbours in the list. */
    private void reduceToRing(List<NodeId> nodes) {
        int size = nodes.size();
        for (int i = 0; i < size; i++) {
            for (int j = i + 2; j < size; j++) {
                if (i > 0 || j < size - 1) {
                    disconnect(nodes.get(i), nodes.get(j));
                }
            }
        }
    }

    /** Leaves each node connected only to the first node. */
    private void reduceToStar(List<NodeId> nodes) {
        List<NodeId> leaves = nodes.subList(1, nodes.size());
        for (NodeId node : leaves) {
            leaves.forEach(peer -> disconnect(node, peer));
        }
    }

    /** Repeatedly disconnects and reconnects two nodes. */
    private void flap(NodeId node, NodeId peer, int remainingFlaps) {
        if (remainingFlaps == 0) {
            return;
        }
        if (remainingFlaps % 2 == 0) {
            disconnect(node, peer);
        } else {
            cluster.network().reconnect(node, peer);
        }
        cluster.scheduler()
                .after(
                        random.nextLong(LONGEST_FLAP_NANOS),
                        "flapping",
                        () -> flap(node, peer, remainingFlaps - 1));
    }
}
