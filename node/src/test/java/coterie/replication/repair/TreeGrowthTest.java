package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.ShardFixture;
import coterie.replication.repair.RepairRequest.LeafVersions;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.merkle.LeafSpan;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeShape;
import coterie.storage.merkle.TreeView;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Merge;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests Merkle trees that gain levels, in a single partition whose leaves split above one record
 * each.
 */
@Tag("ci")
class TreeGrowthTest {

    private static final int KEYS = 24_000;

    private final ScriptedCluster cluster = new ScriptedCluster(2, 1);

    private void storeKeysAndRepair(String bucket, String... splittingNodes) {
        cluster.advanceMillis(10_000);
        cluster.splitLeavesAbove(1);
        for (String node : splittingNodes) {
            cluster.stop(node);
            cluster.start(node);
        }
        cluster.advanceMillis(10_000);
        for (int i = 0; i < KEYS; i++) {
            Merge merge =
                    new Merge(new ReplicatedRecord(ShardFixture.siblingsWithCounter(1), 3), false);
            cluster.engine("n1").update(key(bucket, i), merge, _ -> {});
            cluster.engine("n2").update(key(bucket, i), merge, _ -> {});
            if (i % 1_000 == 999) {
                cluster.advanceMillis(100);
            }
        }
        cluster.advanceMillis(20_000); // until the records are in the tables
        repair("n1");
        repair("n2");
    }

    private static Key key(String bucket, int number) {
        return Key.of(bucket, ("c/" + number).getBytes(StandardCharsets.UTF_8));
    }

    private void repair(String node) {
        cluster.clearSentMessages();
        cluster.node(node).repair().startRound(_ -> {});
        cluster.advanceMillis(30_000);
    }

    private TreeView root(String node) {
        List<TreeView> views = new ArrayList<>();
        cluster.engine(node).readTreeNode(TreeQuery.root(PartitionId.of(0), 1), views::add);
        cluster.advanceMillis(20);
        assertThat(views.getFirst().trusted()).isTrue();
        return views.getFirst();
    }

    /** Changes one key on n2, and returns the leaves that the repairing node has listed. */
    private List<LeafSpan> repairKey(String node, int number) {
        cluster.store("n2", key("b", number), ShardFixture.siblingsWithCounter(2), 3);
        repair(node);
        assertThat(cluster.readLocal("n1", key("b", number)).siblings())
                .isEqualTo(ShardFixture.siblingsWithCounter(2));
        assertThat(root("n1").digest()).isEqualTo(root("n2").digest());
        return cluster.sentBy(node, LeafVersions.class).stream()
                .map(LeafVersions::leaves)
                .distinct()
                .toList();
    }

    private LeafSpan leafOf(int number, int splits) {
        int leaf = new TreeShape(new Partitioner(1), splits).leafOf(key("b", number).hash());
        return new LeafSpan(splits, leaf, leaf);
    }

    @Test
    void splitLeavesNarrowARepairAndSurviveACrashAndAShutdown() {
        storeKeysAndRepair("b", "n1", "n2");
        assertThat(repairKey("n1", 1)).containsExactly(leafOf(1, 2));

        cluster.shard("n1").requestFlush();
        cluster.advanceMillis(10_000);
        repairKey("n1", 2);
        long rebuilt = cluster.count(Event.TREE_REBUILT);
        cluster.crash("n1");
        cluster.start("n1");
        cluster.advanceMillis(10_000);
        cluster.shard("n2").requestFlush();
        cluster.advanceMillis(10_000);
        cluster.stop("n2");
        cluster.start("n2");
        cluster.advanceMillis(10_000);

        assertThat(repairKey("n2", 3)).containsExactly(leafOf(3, 2));
        assertThat(cluster.count(Event.TREE_REBUILT)).isEqualTo(rebuilt);
    }

    @Test
    void peerWithUnsplitTreeIsComparedAtItsOwnDepth() {
        storeKeysAndRepair("b", "n1");
        assertThat(root("n1").splits()).isEqualTo(2);

        assertThat(repairKey("n1", 1)).containsExactly(leafOf(1, 0).withSplits(2));
        assertThat(cluster.sentBy("n1", RepairRequest.TreeNode.class))
                .extracting(RepairRequest.TreeNode::isSplit)
                .containsOnly(false);
        assertThat(repairKey("n2", 2)).containsExactly(leafOf(2, 0));
    }

    @Test
    void aComparisonOfTooManySplitLeavesListsThemInsteadOfTimingOut() {
        storeKeysAndRepair("b", "n1", "n2");
        for (int i = 0; i < KEYS / 4; i++) {
            cluster.engine("n2")
                    .update(
                            key("b", i),
                            new Merge(
                                    new ReplicatedRecord(ShardFixture.siblingsWithCounter(2), 3),
                                    false),
                            _ -> {});
        }
        cluster.advanceMillis(1_000);
        cluster.delayMessages(20);
        repair("n1");
        cluster.advanceMillis(120_000);

        assertThat(root("n1").digest()).isEqualTo(root("n2").digest());
    }

    @Test
    void aLargeCollectionCausesNoSplit() {
        storeKeysAndRepair("b@", "n1");

        assertThat(root("n1").splits()).isZero();
    }
}
