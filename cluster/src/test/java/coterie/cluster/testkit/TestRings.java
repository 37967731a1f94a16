package coterie.cluster.testkit;

import coterie.ring.IncomingReplica;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import java.util.List;
import java.util.stream.IntStream;

/** Rings for tests, and the replicas of their keys. */
public final class TestRings {

    private TestRings() {}

    /** A ring of equal members, which are named n1, n2 and so on. */
    public static Ring ringOf(int nodes, int partitions) {
        return Ring.initial(
                IntStream.rangeClosed(1, nodes)
                        .mapToObj(i -> Member.of(new NodeId("n" + i)))
                        .toList(),
                partitions);
    }

    /** The nodes that may replicate the key in the ring, for any N, in preference order. */
    public static List<NodeId> possibleReplicas(Ring ring, Key key) {
        return primaries(ring, key, IncomingReplica.MAX_REPLICAS);
    }

    /** The first n nodes of the key's preference list. */
    public static List<NodeId> primaries(Ring ring, Key key, int n) {
        return ring.preferenceList(ring.partitioner().of(key), n).primaries();
    }
}
