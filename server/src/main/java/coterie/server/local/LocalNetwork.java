package coterie.server.local;

import coterie.cluster.transport.SimulatedNetwork;
import coterie.ring.NodeId;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;

/**
 * The simulated network between the nodes of a {@link LocalCluster}.
 *
 * @param regions the region of each node
 * @param isolated the nodes that are cut off from all others
 * @param roundTrip the time that a message and its reply need between two regions
 */
record LocalNetwork(Map<NodeId, String> regions, SortedSet<NodeId> isolated, Duration roundTrip) {

    SimulatedNetwork seenFrom(NodeId node) {
        return new SimulatedNetwork() {
            @Override
            public boolean isBlocked(NodeId peer) {
                return isolated.contains(peer) != isolated.contains(node);
            }

            @Override
            public long delayNanos(NodeId peer) {
                return roundTrip.isZero() || Objects.equals(regions.get(peer), regions.get(node))
                        ? 0
                        : roundTrip.toNanos() / 2;
            }
        };
    }
}
