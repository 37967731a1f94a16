package coterie.features.strong;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.RangeRequest;
import coterie.ring.Member;
import coterie.storage.scan.ShardTable;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that repair, ring changes and purging finish for a large collection, whose keys all have
 * the same hash.
 */
class LargeCollectionTest {

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("ci")
    void aCollectionOfSeveralPagesIsRepairedMovedAndPurged(boolean isStrong) {
        assertCollectionIsRepairedMovedAndPurged(isStrong, 1_200);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("long")
    @Tag("collections")
    void aHugeCollectionIsRepairedMovedAndPurged(boolean isStrong) {
        assertCollectionIsRepairedMovedAndPurged(
                isStrong, Integer.getInteger("collection.keys", 100_000));
    }

    @Test
    @Tag("ci")
    void aBusyCollectionIsSweptBeforeTheNextRound() {
        RangeCluster cluster = new RangeCluster(true, RangeFault.NONE);
        int deletedKeys = 17_000; // more than a quarter of the keys that a shard tracks

        cluster.storeAll(
                0, deletedKeys, 1, null, cluster.primaryA, cluster.primaryB, cluster.primaryC);
        cluster.nodes.advanceMillis(60_000);

        assertThat(
                        cluster.nodes
                                .disk(cluster.primaryC)
                                .recoverableRows(ShardTable.REGISTER_LISTING)
                                .size())
                .isLessThan(deletedKeys);
    }

    private static void assertCollectionIsRepairedMovedAndPurged(boolean isStrong, int keyCount) {
        RangeCluster cluster = new RangeCluster(isStrong, RangeFault.NONE);
        ShardTable index = isStrong ? ShardTable.REGISTER_LISTING : ShardTable.LISTING;
        int keysOnAllReplicas = keyCount - keyCount / 100;
        cluster.storeAll(
                0, keysOnAllReplicas, 1, "v", cluster.primaryA, cluster.primaryB, cluster.primaryC);
        cluster.storeAll(keysOnAllReplicas, keyCount, 1, "v", cluster.primaryA, cluster.primaryB);
        repairUntilRowCount(cluster, index, keyCount, cluster.primaryC);

        cluster.beginReplacingReplicaC();
        cluster.finishRingChange();
        assertThat(cluster.nodes.disk("n5").recoverableRows(index).size()).isEqualTo(keyCount);
        cluster.nodes.crash(cluster.primaryC);
        assertThat(cluster.readValues(cluster.primaryA, RangeRequest.MAX_LIMIT).size())
                .isEqualTo(keyCount);

        cluster.storeAll(
                0,
                keyCount,
                isStrong ? 1_000_000 : 2,
                null,
                cluster.primaryA,
                cluster.primaryB,
                "n5");
        repairUntilRowCount(cluster, index, 0, cluster.primaryA, cluster.primaryB, "n5");
    }

    private static void repairUntilRowCount(
            RangeCluster cluster, ShardTable index, int expectedRowCount, String... nodes) {
        BooleanSupplier isDone =
                () ->
                        Stream.of(nodes)
                                .allMatch(node ->
                                        cluster.nodes.disk(node).recoverableRows(index).size()
                                                == expectedRowCount);
        for (int round = 0; round < 1_000 && !isDone.getAsBoolean(); round++) {
            for (Member member : cluster.nodes.membership().ring().members()) {
                cluster.nodes.node(member.id().value()).repair().startRound(_ -> {});
            }
            for (int second = 0; second < 30; second++) {
                cluster.nodes.advanceMillis(1_000);
                cluster.nodes.clearSentMessages();
            }
        }
        assertThat(List.of(nodes))
                .map(node -> cluster.nodes.disk(node).recoverableRows(index).size())
                .containsOnly(expectedRowCount);
    }
}
