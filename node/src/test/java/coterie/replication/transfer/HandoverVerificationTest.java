package coterie.replication.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.testkit.TestRings;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.storage.version.Siblings;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests handover when a partition has an unverified record, whose N is unknown. */
class HandoverVerificationTest {

    private final ScriptedCluster cluster = new ScriptedCluster(3, 8);

    private final Key key = ShardFixture.key(0);
    private final List<NodeId> replicas =
            TestRings.possibleReplicas(cluster.membership().ring(), key);
    private final String secondReplica = replicas.get(1).value();
    private final String lastReplica = replicas.get(2).value();

    /**
     * Leaves an unverified record on the last replica. It cannot be recovered, because the second
     * replica is down.
     */
    @BeforeEach
    void corruptRecordOnLastReplica() {
        for (NodeId node : replicas) {
            cluster.store(node.value(), key, ShardFixture.siblingsWithCounter(1), 3);
        }
        cluster.crash(secondReplica);
        cluster.corrupt(lastReplica, key);
        cluster.store(lastReplica, key, Siblings.NONE, 1);
        cluster.crash(lastReplica);
        cluster.start(lastReplica);
        cluster.advanceMillis(30_000);
        assertThat(cluster.readLocal(lastReplica, key).verified())
                .as("the replacement is unverified")
                .isFalse();
    }

    @Test
    void unverifiedRecordDoesNotBlockHandoverOfOtherPartitions() {
        Key surplusKey =
                findSurplusKey(
                        lastReplica,
                        secondReplica,
                        cluster.membership().ring().partitioner().of(key));
        cluster.store(lastReplica, surplusKey, ShardFixture.siblingsWithCounter(1_000), 1);
        cluster.advanceMillis(90_000);

        assertThat(cluster.hasRecord(ScriptedCluster.id(lastReplica), surplusKey)).isFalse();
        assertThat(cluster.readLocal(lastReplica, key).verified()).isFalse();
    }

    /** Finds a key in another partition whose first primary is neither of the two nodes. */
    private Key findSurplusKey(String node, String downNode, PartitionId excluded) {
        Ring ring = cluster.membership().ring();
        return IntStream.range(100, 10_000)
                .mapToObj(ShardFixture::key)
                .filter(candidate -> !ring.partitioner().of(candidate).equals(excluded))
                .filter(candidate ->
                        TestRings.primaries(ring, candidate, 1).stream()
                                .noneMatch(
                                        List.of(
                                                        ScriptedCluster.id(node),
                                                        ScriptedCluster.id(downNode))
                                                ::contains))
                .findFirst()
                .orElseThrow();
    }
}
