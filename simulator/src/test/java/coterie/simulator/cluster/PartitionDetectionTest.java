package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.ring.NodeId;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A network partition splits a cluster in half. With gossip alone, a side without a majority is
 * slow to detect this, because its nodes suspect their own health. But the transport closes a
 * connection after 5 s without a heartbeat, and reports that to the node.
 */
class PartitionDetectionTest {

    private static final long HEARTBEAT_TIMEOUT_MILLIS = 5_000;
    private static final long DETECTION_DEADLINE_MILLIS = 15_000;

    @ParameterizedTest(name = "{0} nodes")
    @ValueSource(ints = {4, 6})
    void bothHalvesDetectThePartitionWithinFifteenSeconds(int size) {
        ClusterTranscript cluster = new ClusterTranscript(size);
        cluster.settle();
        List<NodeId> nodes =
                List.of("n1", "n2", "n3", "n4", "n5", "n6").subList(0, size).stream()
                        .map(NodeId::new)
                        .toList();
        List<NodeId> firstHalf = nodes.subList(0, size / 2);
        List<NodeId> secondHalf = nodes.subList(size / 2, size);
        firstHalf.forEach(node -> secondHalf.forEach(peer -> blockLink(cluster, node, peer)));
        assertThat(cluster.eventCount(Event.MEMBER_UNREACHABLE)).isZero();

        cluster.advanceMillis(HEARTBEAT_TIMEOUT_MILLIS);
        firstHalf.forEach(node ->
                secondHalf.forEach(peer -> {
                    reportDisconnect(cluster, node, peer);
                    reportDisconnect(cluster, peer, node);
                }));
        cluster.advanceMillis(DETECTION_DEADLINE_MILLIS - HEARTBEAT_TIMEOUT_MILLIS);

        assertThat(cluster.eventCount(Event.MEMBER_UNREACHABLE))
                .isEqualTo(2 * firstHalf.size() * secondHalf.size());
        assertThat(cluster.violations()).isEmpty();
    }

    private static void blockLink(ClusterTranscript cluster, NodeId node, NodeId peer) {
        cluster.network().block(node, peer);
        cluster.network().block(peer, node);
    }

    private static void reportDisconnect(ClusterTranscript cluster, NodeId node, NodeId peer) {
        SimulatedProcess process = cluster.process(node.value());
        process.runIfAlive(() -> process.node().peerListener().onDisconnected(peer));
    }
}
