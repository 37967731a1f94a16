package coterie.replication.strong;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.RangeRequest;
import coterie.ring.Member;
import coterie.storage.table.ShardTable;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Background work finishes although all keys have the same hash. */
class LargeCollectionTest {

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("ci")
    void aCollectionOfSeveralPagesIsRepairedMovedAndPurged(boolean isStrong) {
        run(isStrong, 1_200);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("long")
    @Tag("collections")
    void aHugeCollectionIsRepairedMovedAndPurged(boolean isStrong) {
        run(isStrong, Integer.getInteger("collection.keys", 100_000));
    }

    private static void run(boolean isStrong, int keys) {
        RangeCluster at = new RangeCluster(isStrong, RangeFault.NONE);
        ShardTable index = isStrong ? ShardTable.CELL_LISTING : ShardTable.LISTING;
        int shared = keys - keys / 100;
        at.storeAll(0, shared, 1, "v", at.a, at.b, at.c);
        at.storeAll(shared, keys, 1, "v", at.a, at.b);
        repairUntil(at, index, keys, at.c);

        at.join();
        at.finishChange();
        assertThat(at.nodes.disk("n5").found(index).size()).isEqualTo(keys);
        at.nodes.crash(at.c);
        assertThat(at.values(at.a, RangeRequest.MAX_LIMIT).size()).isEqualTo(keys);

        at.storeAll(0, keys, isStrong ? 1_000_000 : 2, null, at.a, at.b, "n5");
        repairUntil(at, index, 0, at.a, at.b, "n5");
    }

    private static void repairUntil(RangeCluster at, ShardTable index, int rows, String... nodes) {
        BooleanSupplier isDone =
                () ->
                        Stream.of(nodes)
                                .allMatch(node -> at.nodes.disk(node).found(index).size() == rows);
        for (int round = 0; round < 1_000 && !isDone.getAsBoolean(); round++) {
            for (Member member : at.nodes.membership().ring().members()) {
                at.nodes.node(member.id().value()).repair().startRound(_ -> {});
            }
            for (int second = 0; second < 30; second++) {
                at.nodes.pass(1_000);
                at.nodes.forgetMessages();
            }
        }
        assertThat(List.of(nodes))
                .map(node -> at.nodes.disk(node).found(index).size())
                .containsOnly(rows);
    }
}
