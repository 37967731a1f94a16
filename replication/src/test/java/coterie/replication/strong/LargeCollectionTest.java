package coterie.replication.strong;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.RangeRequest;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.transport.message.RegisterRequest;
import coterie.ring.Member;
import coterie.storage.ShardTable;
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
    void sweepsWithoutDigestsCompareOnlyTheChangedKeysOfABusyCollection() {
        int keyCount = Integer.getInteger("collection.keys", 20_000);
        int changedKeys = 17_000; // more than one partition's share of the tracked keys
        RangeCluster cluster = new RangeCluster(true, RangeFault.NONE, ClusterVersion.V0_7);
        long[] comparedKeys = {0};
        cluster.shouldDrop =
                (to, message) -> {
                    if (message instanceof RegisterRequest.Compare compare
                            && to.equals(cluster.primaryC)) {
                        comparedKeys[0] += compare.ballots().size();
                    }
                    return false;
                };
        Runnable round =
                () -> {
                    for (String node : List.of(cluster.primaryA, cluster.primaryB)) {
                        cluster.nodes.node(node).repair().startRound(_ -> {});
                    }
                    cluster.nodes.advanceMillis(60_000);
                };
        cluster.storeAll(0, keyCount, 1, "v", cluster.primaryA, cluster.primaryB, cluster.primaryC);
        long comparedEarly = comparedKeys[0];
        round.run();
        comparedKeys[0] = 0;
        cluster.storeAll(
                0, changedKeys, 2, "w", cluster.primaryA, cluster.primaryB, cluster.primaryC);
        cluster.store("missed", 1, "v", cluster.primaryA, cluster.primaryB);
        round.run();

        assertThat(comparedKeys[0]).as("keys from two peers").isEqualTo(2L * (changedKeys + 1));
        assertThat(comparedEarly).as("keys compared before the first round").isPositive();
        assertThat(
                        cluster.nodes
                                .disk(cluster.primaryC)
                                .recoverableRows(ShardTable.REGISTER_LISTING)
                                .size())
                .isEqualTo(keyCount + 1);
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
