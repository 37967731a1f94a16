package coterie.simulator.cluster;

import static coterie.simulator.cluster.FourNodeCluster.KEY;
import static coterie.simulator.cluster.FourNodeCluster.TIMEOUT_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.replication.repair.RepairRequest;
import coterie.replication.replica.WriteRequest;
import coterie.simulator.check.NamedValues;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.map.MapView;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.Change;
import coterie.storage.version.CausalContext;
import coterie.storage.version.EntryCounts;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.math.BigInteger;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Removals and expiry of maps, when a replica has missed a change. */
class CounterRemovalClusterTest {

    private static final int MAX_BYTES = 1_000;

    private final FourNodeCluster cluster = new FourNodeCluster(ExpiryFault.NONE);

    private Object send(int node, KeyWrite action, @Nullable CausalContext context) {
        PutRequest put =
                new PutRequest(
                        KEY,
                        action,
                        context,
                        null,
                        null,
                        null,
                        Quorum.Kind.STRICT,
                        TIMEOUT_NANOS,
                        null);
        Object outcome =
                cluster.sendAndAwait(
                        listener -> cluster.node(node).ordinaryKeys().put(put, listener::accept));
        cluster.advanceMillis(100);
        return outcome;
    }

    private void write(int node, KeyWrite action, @Nullable CausalContext context) {
        assertThat(send(node, action, context)).isInstanceOf(WriteOutcome.Written.class);
    }

    private void update(int node, MapUpdate update) {
        write(node, new KeyWrite.UpdateMap(update), null);
    }

    private static MapUpdate adding(MapEntry entry) {
        return new MapUpdate(List.of(entry), List.of(), List.of(), MAX_BYTES);
    }

    private static MapUpdate increment(long amount) {
        return adding(MapEntry.counter("n", "", amount));
    }

    private static MapUpdate clearing(String field) {
        return new MapUpdate(List.of(), List.of(), List.of(field), MAX_BYTES);
    }

    private long in(long millis) {
        return cluster.node(0).clusterMillis() + millis;
    }

    private void withholdWritesFrom(int node) {
        cluster.interceptor.dropFilter =
                (to, message) ->
                        message instanceof RepairRequest<?>
                                || (to.equals(cluster.machines.get(node).id())
                                        && message instanceof WriteRequest<?>);
    }

    private MapView heal() {
        cluster.interceptor.dropFilter = (_, _) -> false;
        cluster.repair();
        assertThat(List.of(cluster.storedSiblings(1), cluster.storedSiblings(2)))
                .containsOnly(cluster.storedSiblings(0));
        return MapView.of(cluster.storedSiblings(0).visibleAt(in(0), false));
    }

    private void assertHealsTo(long count) {
        assertThat(heal().counters()).containsEntry("n", BigInteger.valueOf(count));
    }

    private void runRepairForFiveMinutes() {
        IntStream.range(0, 30).forEach(_ -> cluster.repair());
    }

    @ParameterizedTest
    @ValueSource(strings = {"clear", "delete", "delete with a context", "restore"})
    void aCoordinatorThatMissedIncrementsRemovesThemPermanently(String removal) {
        update(2, increment(600));
        withholdWritesFrom(0);
        update(2, increment(400));
        CausalContext context = cluster.storedSiblings(2).context();
        withholdWritesFrom(2);

        switch (removal) {
            case "clear" -> update(0, clearing("n"));
            case "delete" -> write(0, KeyWrite.Store.DELETE, null);
            case "restore" ->
                    write(
                            0,
                            new KeyWrite.Restore(
                                    List.of(MapEntry.flag("f").toContent()), Value.NEVER),
                            context);
            default -> write(0, KeyWrite.Store.DELETE, context);
        }
        update(2, increment(1));

        assertHealsTo(1);
    }

    @Test
    void aDeletedCounterIsPurgedWithItsRemovals() {
        IntStream.range(0, 3).forEach(node -> update(node, increment(1)));
        write(0, KeyWrite.Store.DELETE, null);
        assertThat(cluster.get(1)).hasSize(1);
        assertThat(cluster.listedKeyCount(3)).isZero();

        runRepairForFiveMinutes();

        assertThat(cluster.storedSiblings(0)).isEqualTo(Siblings.NONE);
    }

    @Test
    void aPlainValueHidesTheRemovalsUntilTheyAreFreed() {
        IntStream.range(0, 3).forEach(node -> update(node, increment(1)));
        write(0, KeyWrite.Store.DELETE, null);
        cluster.put(1, NamedValues.create("plain", 0), null, 3);
        assertThat(cluster.get(2)).containsExactly("plain");

        runRepairForFiveMinutes();

        heal();
        assertThat(cluster.storedSiblings(0).values()).hasSize(1);
        assertThat(cluster.rowCount(ShardTable.FOLDS)).isZero();
    }

    @Test
    void foldingFreesTheRemovalsOfALiveMapExceptThoseThatAShareNeeds() {
        for (int i = 0; i < 20; i++) {
            update(1, adding(MapEntry.counter("c" + i, "", 1)));
            update(0, clearing("c" + i));
        }
        update(2, increment(1_000));
        withholdWritesFrom(2);
        update(0, clearing("n"));
        update(2, increment(1));
        assertHealsTo(1);

        runRepairForFiveMinutes();

        assertHealsTo(1);
        assertThat(EntryCounts.of(cluster.storedSiblings(0).values()).removals()).isOne();
        assertThat(cluster.rowCount(ShardTable.FOLDS)).isZero();
    }

    @Test
    void anIncrementThatMissedAShorterExpiryDoesNotBringTheCountBack() {
        update(2, increment(1_000));
        withholdWritesFrom(2);
        update(0, adding(MapEntry.flag("f")).expiringAt(in(5_000)));
        cluster.advanceMillis(6_000);

        update(2, increment(1));

        assertHealsTo(1);
        runRepairForFiveMinutes();
        assertHealsTo(1);
    }

    /** The map is more than half full, and has expired only on the third replica. */
    private void missRenewal() {
        update(2, adding(MapEntry.element("old", "o".repeat(600))).expiringAt(in(5_000)));
        withholdWritesFrom(2);
        update(0, increment(1).expiringAt(in(3_600_000)));
        cluster.advanceMillis(30_000);
        assertThat(cluster.storedSiblings(2).isAbsent()).isTrue();
    }

    @Test
    void anUpdateThatMissedARenewalDoesNotTakeTheSpaceOfLiveEntries() {
        missRenewal();

        Object outcome =
                send(
                        2,
                        new KeyWrite.UpdateMap(adding(MapEntry.element("new", "n".repeat(600)))),
                        null);

        assertThat(heal().sets()).containsOnlyKeys("old");
        assertThat(outcome)
                .isEqualTo(new WriteOutcome.Rejected(new Change.SiblingsTooLarge(MAX_BYTES)));
    }

    @Test
    void anUpdateTakesTheSpaceOfEntriesThatHaveExpiredEverywhere() {
        update(2, adding(MapEntry.element("old", "o".repeat(600))).expiringAt(in(5_000)));
        cluster.advanceMillis(30_000);

        update(2, adding(MapEntry.element("new", "n".repeat(600))));

        assertThat(heal().sets()).containsOnlyKeys("new");
    }

    @Test
    void aPlainValueThatMissedARenewalDoesNotReplaceTheMap() {
        missRenewal();

        Object outcome = send(2, new KeyWrite.Store(NamedValues.create("plain", 0)), null);

        assertThat(heal().sets()).containsOnlyKeys("old");
        assertThat(outcome).isEqualTo(new WriteOutcome.Rejected(Change.WrongType.WRONG_TYPE));
    }
}
