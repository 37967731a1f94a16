package coterie.storage;

import static coterie.storage.MapReplica.adding;
import static coterie.storage.MapReplica.clearing;
import static coterie.storage.MapReplica.mergeAll;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.map.CounterFolding;
import coterie.storage.map.CounterSubtotalVersion;
import coterie.storage.map.IdSpace;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.update.Change;
import coterie.storage.update.FoldCounters;
import coterie.storage.version.CausalContext;
import java.math.BigInteger;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A busy counter keeps its request ids in blocks, and still counts each of them once. */
class RequestIdBlockTest {
    private static final long WINDOW_MILLIS = CounterFolding.RETRY_WINDOW_MILLIS;

    private final MapReplica a = new MapReplica(1);
    private final MapReplica b = new MapReplica(2);

    private void fillSingleIds() {
        IntStream.range(0, b.maxSingleIds).forEach(i -> a.increment("single" + i, 0));
        mergeAll(a, b);
    }

    private static List<CounterSubtotalVersion> list(MapReplica replica) {
        return CounterFolding.listCandidates(
                replica.siblings(), replica.actor(), replica.clusterMillis);
    }

    /** Both replicas apply every id, at an offset, so that the duplicates link all blocks. */
    @Test
    void aCounterStaysExactAndBoundedAlthoughEveryIncrementIsRetriedElsewhere() {
        int perWindow = Integer.getInteger("ids.per.window", 600);
        long expected = 0;
        for (int window = 0; window < 6; window++) {
            for (int i = window * perWindow; i < (window + 1) * perWindow; i++) {
                a.clusterMillis += WINDOW_MILLIS / perWindow;
                b.clusterMillis = a.clusterMillis;
                a.increment("id" + i, i % 7 - 2);
                b.increment("id" + (i + 30), (i + 30) % 7 - 2);
            }
            expected = IntStream.range(0, (window + 1) * perWindow + 30).map(i -> i % 7 - 2).sum();
            mergeAll(a, b);
            a.apply(
                    new FoldCounters(
                            CounterFolding.unchangedCandidates(
                                    a.siblings(), list(a), a.siblings().context()),
                            a.clusterMillis));
            assertThat(a.counterValue()).isEqualTo(expected);
            assertThat(a.siblings().sizeBytes()).isLessThan(2 * 16L * perWindow + 4_000);
        }
        a.foldAll();
        mergeAll(a, b);
        assertThat(b.counterValue()).isEqualTo(expected);
        assertThat(b.siblings().values()).hasSize(1);
    }

    @Test
    void aBlockIsNotConfirmedIfARetryOfOneOfItsIdsArrivedAfterTheListing() {
        fillSingleIds();
        MapReplica c = new MapReplica(3);
        mergeAll(a, c);
        a.increment("id", 1);
        c.increment("id", 1);
        mergeAll(a, b);
        b.clusterMillis += 2 * WINDOW_MILLIS;
        List<CounterSubtotalVersion> listed = list(b);
        CausalContext listedContext = b.siblings().context();
        b.merge(c.siblings());

        a.apply(
                new FoldCounters(
                        CounterFolding.unchangedCandidates(b.siblings(), listed, listedContext),
                        0));
        mergeAll(a, b);

        assertThat(a.counterValue()).isEqualTo(1);
    }

    @Test
    void aBlockThatMayBeFoldedIsNotExtended() {
        fillSingleIds();
        a.increment("old", 1);
        mergeAll(a, b);
        b.foldAll();
        a.clusterMillis += WINDOW_MILLIS;

        a.increment("new", 2);
        mergeAll(a, b);

        assertThat(a.counterValue()).isEqualTo(3);
    }

    @Test
    void blocksRecogniseRetriesDoNotOverflowAndAreCleared() {
        fillSingleIds();
        IntStream.range(0, 100).forEach(i -> a.increment("id" + i, Long.MIN_VALUE + 1));
        mergeAll(a, b);

        b.update(adding(MapEntry.counter("n", "id7", Long.MIN_VALUE + 1), MapEntry.flag("f")));

        assertThat(b.siblings()).isEqualTo(a.siblings());
        assertThat(b.siblings().values()).hasSize(b.maxSingleIds + 2);
        assertThat(b.view().counters())
                .containsEntry(
                        "n",
                        BigInteger.valueOf(Long.MIN_VALUE + 1).multiply(BigInteger.valueOf(100)));
        b.update(clearing("n"));
        assertThat(b.siblings().isAbsent()).isTrue();
    }

    @Test
    void idsAtTheirByteLimitBlockOnlyNewIds() {
        IntFunction<Change> increment =
                i ->
                        a.update(
                                new MapUpdate(
                                        List.of(MapEntry.counter("n", i < 0 ? "" : "id" + i, 1)),
                                        List.of(),
                                        List.of(),
                                        2_000));
        int accepted = 0;
        while (accepted < 1_000 && increment.apply(accepted) instanceof Change.Store) {
            accepted++;
        }

        assertThat(increment.apply(accepted)).isEqualTo(new Change.SiblingsTooLarge(10_000));
        assertThat(increment.apply(accepted - 1)).isInstanceOf(Change.Store.class);
        assertThat(increment.apply(-1)).isInstanceOf(Change.Store.class);
        assertThat(a.counterValue()).isEqualTo(accepted + 1);
    }

    @Test
    void idsAtTheirEntryLimitLeaveRoomForAFullMap() {
        // Short ids of a small map reach the limit on entries before that on bytes.
        int maxBytes = 110_000;
        int maxEntries = IdSpace.of(maxBytes).maxEntries();
        a.maxSingleIds = Integer.MAX_VALUE;
        for (int id = 0; id < maxEntries / MapUpdate.MAX_ENTRIES; id++) {
            String text = "" + id;
            MapUpdate ids = addingEntries(i -> MapEntry.counter("" + i, text, 1));
            assertThat(a.update(limitedTo(maxBytes, ids))).isInstanceOf(Change.Store.class);
        }

        assertThat(a.update(limitedTo(maxBytes, adding(MapEntry.counter("0", "next", 1)))))
                .isEqualTo(new Change.TooManySiblings(maxEntries));
        assertThat(a.update(addingEntries(i -> MapEntry.flag("f" + i))))
                .isInstanceOf(Change.Store.class);
    }

    private static MapUpdate limitedTo(int maxBytes, MapUpdate update) {
        return new MapUpdate(update.added(), List.of(), List.of(), maxBytes);
    }

    @Test
    void aFullMapAcceptsIdsOnlyForTheCountersThatItHas() {
        a.update(addingEntries(i -> MapEntry.counter("n" + i, "", 1)));

        assertThat(a.update(adding(MapEntry.counter("n0", "id", 1))))
                .isInstanceOf(Change.Store.class);
        assertThat(a.update(adding(MapEntry.counter("new", "id", 1))))
                .isEqualTo(new Change.TooManySiblings(MapUpdate.MAX_ENTRIES));
    }

    /** Half an hour at 100 increments per second, in which no block gets a second id. */
    @Test
    @Tag("ci")
    void idsOfManyCountersFitAndTwoSuchMapsFitInAFrame() {
        a.maxSingleIds = MapUpdate.MAX_ENTRIES;
        for (int round = 0; round < 18; round++) {
            String id = "order-" + round;
            a.renewIncarnation();
            assertThat(a.update(addingEntries(i -> MapEntry.counter("product" + i, id, 1))))
                    .isInstanceOf(Change.Store.class);
        }
        assertThat(a.view().counters().values()).containsOnly(BigInteger.valueOf(18));
        Output record = new Output();
        VersionCodec.encode(record, a.siblings());
        assertThat(record.size()).isLessThan(2 * MapUpdate.maxIdBytes(1 << 20));

        a.renewIncarnation();
        assertThat(a.update(addingEntries(i -> MapEntry.counter("product" + i, "more", 1))))
                .isEqualTo(new Change.TooManySiblings(187_245));
    }

    private static MapUpdate addingEntries(IntFunction<MapEntry> entry) {
        return adding(
                IntStream.range(0, MapUpdate.MAX_ENTRIES).mapToObj(entry).toArray(MapEntry[]::new));
    }
}
