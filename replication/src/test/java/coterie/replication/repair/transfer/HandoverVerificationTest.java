package coterie.replication.repair.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.ShardFixture;
import coterie.replication.testkit.ScriptedCluster;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.storage.version.Siblings;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A partition that has a record of which little can be told until it is verified. */
class HandoverVerificationTest {

    private final ScriptedCluster cluster = new ScriptedCluster(3, 8);

    private final Key key = ShardFixture.key(0);
    private final List<NodeId> replicas =
            ScriptedCluster.possibleReplicas(cluster.membership().ring(), key);
    private final String secondReplica = replicas.get(1).value();
    private final String lastReplica = replicas.get(2).value();

    /** All hold the key, but the second is away, and the last has a record made again. */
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
                .as("it knows that it forgot")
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

    /** One of another partition, of which the node is no primary, nor the one that is away. */
    private Key findSurplusKey(String node, String downNode, PartitionId excluded) {
        Ring ring = cluster.membership().ring();
        return IntStream.range(100, 10_000)
                .mapToObj(ShardFixture::key)
                .filter(candidate -> !ring.partitioner().of(candidate).equals(excluded))
                .filter(candidate ->
                        ScriptedCluster.primaries(ring, candidate, 1).stream()
                                .noneMatch(
                                        List.of(
                                                        ScriptedCluster.id(node),
                                                        ScriptedCluster.id(downNode))
                                                ::contains))
                .findFirst()
                .orElseThrow();
    }
}
