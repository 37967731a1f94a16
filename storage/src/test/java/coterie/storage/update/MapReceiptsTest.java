package coterie.storage.update;

import static coterie.storage.MapReplica.adding;
import static coterie.storage.MapReplica.clearing;
import static coterie.storage.MapReplica.mergeAll;
import static coterie.storage.MapReplica.removing;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.storage.MapReplica;
import coterie.storage.map.CounterFolding;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.version.EntryCounts;
import coterie.storage.version.MapPatch;
import coterie.storage.version.PackedEntries;
import coterie.storage.version.Receipt;
import coterie.storage.version.Tombstone;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An update with a request id takes effect once, whatever happens to its entries. */
class MapReceiptsTest {

    private static final MapEntry TEA = MapEntry.element("items", "tea");
    private static final MapUpdate ORDER =
            adding(TEA, MapEntry.counter("n", "order", 10)).withReceipt(new Receipt(1, 1));

    private final MapReplica a = new MapReplica(1);
    private final MapReplica b = new MapReplica(2);

    private void makeLarge() {
        a.update(
                adding(
                        IntStream.range(0, 2 * PackedEntries.MIN_ENTRIES)
                                .mapToObj(i -> MapEntry.flag("f" + i))
                                .toArray(MapEntry[]::new)));
        mergeAll(a, b);
    }

    @Test
    void repeatChangesNothingAfterADelete() {
        a.update(ORDER);
        a.write(Tombstone.TOMBSTONE, null);

        assertThat(a.update(ORDER)).isInstanceOf(Change.Store.class);
        assertThat(a.siblings().isAbsent()).isTrue();
    }

    @Test
    void repeatedRemovalKeepsALaterAddition() {
        MapUpdate removal = removing(TEA).withReceipt(new Receipt(2, 2));
        a.update(removal);
        a.update(adding(TEA));
        a.update(removal);

        assertThat(a.view().sets()).containsKey("items");
    }

    @Test
    void anotherUpdateWithTheSameIdIsRejected() {
        a.update(ORDER);

        assertThat(a.update(adding(MapEntry.flag("f")).withReceipt(new Receipt(1, 2))))
                .isEqualTo(Change.IdInUse.ID_IN_USE);
    }

    @Test
    void incrementWithoutAReceiptIsComparedByItsAmount() {
        a.increment("order", 10);

        assertThat(a.update(adding(MapEntry.counter("n", "order", -10))))
                .isEqualTo(Change.IdInUse.ID_IN_USE);
        assertThat(a.update(ORDER)).isInstanceOf(Change.Store.class);
        assertThat(a.counterValue()).isEqualTo(10);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void removalAlsoRemovesTheCopyOfAnAttemptThatArrivesLater(boolean isLarge) {
        if (isLarge) {
            makeLarge();
        }
        a.update(ORDER);
        b.update(ORDER);
        b.update(removing(TEA));
        b.update(clearing("n"));
        mergeAll(a, b);

        assertThat(a.view().sets()).isEmpty();
        assertThat(a.view().counters()).isEmpty();
        assertThat(a.siblings()).isEqualTo(b.siblings());
        assertThat(a.siblings().isAbsent()).isEqualTo(!isLarge);
    }

    @Test
    void patchesRemoveTheCopyThatOnlyTheirReceiverHas() {
        makeLarge();
        a.update(ORDER);
        for (MapUpdate update : new MapUpdate[] {ORDER, removing(TEA)}) {
            MapPatch patch = Objects.requireNonNull(((Change.Store) b.update(update)).patch());
            assertThat(a.apply(new MergeDelta(patch, 3))).isInstanceOf(Change.Store.class);
        }

        assertThat(a.view().sets()).isEmpty();
        assertThat(a.counterValue()).isEqualTo(10);
    }

    @Test
    void foldsDropOldReceiptsButNoRemovedIdThatStillHidesAnIncrement() {
        makeLarge();
        a.update(ORDER);
        b.update(ORDER);
        b.update(clearing("n"));
        mergeAll(a, b);

        a.foldAll();
        assertThat(a.view().counters()).isEmpty();
        assertThat(EntryCounts.of(a.siblings().values()).receipts()).isOne();
        a.foldAll();
        assertThat(a.view().counters()).isEmpty();
        assertThat(EntryCounts.of(a.siblings().values()).receipts()).isZero();
    }

    @Test
    void idIsNewAgainAfterItsReceiptWasFoldedEvenBesideAStaleReplica() {
        MapUpdate add = adding(TEA).withReceipt(new Receipt(1, 1));
        a.update(adding(MapEntry.flag("f")));
        a.update(add);
        a.update(removing(TEA));
        mergeAll(a, b);
        a.foldAll();
        a.update(add);
        b.merge(a.siblings());

        assertThat(b.view().sets()).containsKey("items");
    }

    @Test
    void manyReceiptsMakeAFoldDue() {
        for (int id = 0; id < 100; id++) {
            assertThat(CounterFolding.isDue(a.siblings(), 3)).isEqualTo(id > 78);
            a.update(adding(TEA).withReceipt(new Receipt(id, 0)));
        }
    }
}
