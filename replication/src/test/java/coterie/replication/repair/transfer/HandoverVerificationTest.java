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

    private final ScriptedCluster troupe = new ScriptedCluster(3, 8);

    private final Key key = ShardFixture.key(0);
    private final List<NodeId> order = ScriptedCluster.list(troupe.membership().ring(), key);
    private final String second = order.get(1).value();
    private final String last = order.get(2).value();

    /** All hold the key, but the second is away, and the last has a record made again. */
    @BeforeEach
    void damage() {
        for (NodeId node : order) {
            troupe.store(node.value(), key, ShardFixture.written(1), 3);
        }
        troupe.crash(second);
        troupe.damage(last, key);
        troupe.store(last, key, Siblings.NONE, 1);
        troupe.crash(last);
        troupe.start(last);
        troupe.pass(30_000);
        assertThat(troupe.held(last, key).verified()).as("it knows that it forgot").isFalse();
    }

    @Test
    void itKeepsNoOtherPartitionFromBeingLookedAt() {
        Key late = lateKey(last, second, troupe.membership().ring().partitioner().of(key));
        troupe.store(last, late, ShardFixture.written(1_000), 1);
        troupe.pass(90_000);

        assertThat(troupe.holds(ScriptedCluster.id(last), late)).isFalse();
        assertThat(troupe.held(last, key).verified()).isFalse();
    }

    /** One of another partition, of which the node is no primary, nor the one that is away. */
    private Key lateKey(String node, String away, PartitionId besides) {
        Ring ring = troupe.membership().ring();
        return IntStream.range(100, 10_000)
                .mapToObj(ShardFixture::key)
                .filter(one -> !ring.partitioner().of(one).equals(besides))
                .filter(one ->
                        ScriptedCluster.primaries(ring, one, 1).stream()
                                .noneMatch(
                                        List.of(ScriptedCluster.id(node), ScriptedCluster.id(away))
                                                ::contains))
                .findFirst()
                .orElseThrow();
    }
}
