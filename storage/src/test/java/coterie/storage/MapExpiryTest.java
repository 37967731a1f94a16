package coterie.storage;

import static coterie.storage.MapReplica.NOW_MILLIS;
import static coterie.storage.MapReplica.adding;
import static coterie.storage.MapReplica.mergeAll;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.map.MapView;
import coterie.storage.map.SeenCounters;
import coterie.storage.update.Change;
import coterie.storage.update.ExpireValues;
import coterie.storage.update.MapWrite;
import coterie.storage.version.EntryCounts;
import coterie.storage.version.EntrySelection;
import coterie.storage.version.PackedEntries;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.math.BigInteger;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The races, clock errors and limits for which {@link MapExpiryModelTest} predicts no result. */
class MapExpiryTest {
    private static final long SOON = NOW_MILLIS + 1_000;
    private static final long LATER = NOW_MILLIS + 9_000;

    private final MapReplica a = new MapReplica(1);
    private final MapReplica b = new MapReplica(2);

    private static MapUpdate enabling(String flag) {
        return adding(MapEntry.flag(flag));
    }

    private Set<String> flagsAt(long millis) {
        mergeAll(a, b);
        return MapView.of(a.siblings().visibleAt(millis, false)).flags();
    }

    @Test
    void concurrentExpiriesKeepTheLatestForTheWholeMap() {
        a.update(enabling("a").expiringAt(LATER));
        b.update(enabling("b").expiringAt(SOON));
        b.apply(new ExpireValues(SOON, SOON));

        assertThat(flagsAt(LATER - 1)).containsExactly("a", "b");
        assertThat(flagsAt(LATER)).isEmpty();
    }

    @Test
    void anUpdateWithoutAnExpiryDoesNotUndoAConcurrentShortening() {
        a.update(enabling("a").expiringAt(Value.NEVER));
        mergeAll(a, b);
        a.update(enabling("a").expiringAt(SOON));
        b.update(enabling("b"));

        assertThat(flagsAt(SOON)).isEmpty();
        a.apply(new ExpireValues(SOON, SOON));
        assertThat(a.siblings().isAbsent()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, NOW_MILLIS, LATER})
    void anUpdateThatMissedADeleteDoesNotPassTheExpiryOnToTheNextMap(long wallMillis) {
        a.update(enabling("old").expiringAt(SOON));
        mergeAll(a, b);
        a.write(Tombstone.TOMBSTONE, null);
        a.update(enabling("a"));
        b.wallMillis = wallMillis;
        b.update(enabling("b"));

        assertThat(flagsAt(LATER)).containsExactly("a", "b");
    }

    @Test
    void anUpdateThatMissedAShorteningDoesNotReviveTheMap() {
        a.update(enabling("old").expiringAt(LATER));
        mergeAll(a, b);
        a.update(enabling("a").expiringAt(SOON));
        b.wallMillis = SOON;
        b.clusterMillis = SOON;
        b.update(enabling("b"));

        assertThat(flagsAt(SOON)).containsExactly("b");
        assertThat(flagsAt(LATER)).containsExactly("b");
    }

    /** Returns the count once b, which has missed the changes at a, has added 1 after their end. */
    private long countAfterLateIncrement() {
        b.wallMillis = SOON;
        b.clusterMillis = SOON;
        b.increment("", 1);
        return countAt(SOON);
    }

    private long countAt(long millis) {
        mergeAll(a, b);
        return MapView.of(a.siblings().visibleAt(millis, false))
                .counters()
                .getOrDefault("n", BigInteger.ZERO)
                .longValueExact();
    }

    private void shortenAfterCounting(long amount, long expiresAtMillis) {
        b.increment("", amount);
        a.merge(b.siblings());
        a.update(enabling("a").expiringAt(expiresAtMillis));
    }

    @Test
    void anIncrementThatMissedAShorteningCountsAloneAlsoOnceTheOldMapIsFreed() {
        shortenAfterCounting(600, LATER);
        shortenAfterCounting(400, SOON);
        assertThat(EntryCounts.of(a.siblings().values()).removals()).isOne();
        assertThat(a.counterValue()).isEqualTo(1_000);

        assertThat(countAfterLateIncrement()).isOne();

        a.clusterMillis = SOON;
        a.update(enabling("next").expiringAt(LATER));
        assertThat(countAt(SOON)).isOne();
        a.apply(new ExpireValues(SOON, SOON));
        a.foldAll();
        assertThat(countAt(SOON)).isOne();
        assertThat(countAt(LATER)).isZero();
    }

    @Test
    void aShorteningThatIsUndoneRemovesNoCount() {
        shortenAfterCounting(1_000, SOON);
        a.update(enabling("a").expiringAt(LATER));

        assertThat(countAfterLateIncrement()).isEqualTo(1_001);
    }

    @Test
    void anExpiredShareThatGivesWayDoesNotReturn() {
        b.update(adding(MapEntry.counter("n", "", 1_000)).expiringAt(SOON));
        mergeAll(a, b);
        b.increment("", 1);
        a.clusterMillis = SOON;

        a.update(new MapUpdate(List.of(MapEntry.flag("x".repeat(97))), List.of(), List.of(), 100));

        assertThat(countAt(SOON)).isLessThanOrEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 256})
    void entriesFromAFastClockExpireWithTheMap(int maxSingleIds) {
        a.update(enabling("a").expiringAt(SOON));
        MapUpdate update = adding(MapEntry.register("r", "1"), MapEntry.counter("n", "id", 1));
        a.apply(
                new MapWrite(
                        update,
                        Siblings.NONE,
                        Siblings.NONE,
                        null,
                        SeenCounters.NONE,
                        LATER,
                        3,
                        NOW_MILLIS,
                        LATER,
                        maxSingleIds,
                        null));

        assertThat(a.siblings().visibleAt(SOON, false).values()).isEmpty();
    }

    /** Returns the result of an update at b, which has read only the markers of a. */
    private Change updateAfterReadingMarkers(long expiresAtMillis) {
        Siblings markers = EntrySelection.ONLY_MARKERS.applyTo(a.siblings().merge(b.siblings()));
        return b.apply(
                new MapWrite(
                        enabling("b").expiringAt(expiresAtMillis),
                        Siblings.NONE,
                        markers,
                        null,
                        SeenCounters.NONE,
                        b.wallMillis,
                        3,
                        b.clusterMillis,
                        b.clusterMillis,
                        256,
                        null));
    }

    @ParameterizedTest
    @CsvSource({"1, 9000, false", "0, 0, true", "5000, 9000, true"})
    void missedRenewalOfALargeMapIsFetchedIfTheOldOrNewExpiryHasPassed(
            long elapsedMillis, long ttlMillis, boolean isFetched) {
        for (int i = 0; i < PackedEntries.MIN_ENTRIES; i++) {
            a.update(enabling("f" + i).expiringAt(NOW_MILLIS + 5_000));
        }
        mergeAll(a, b);
        a.update(enabling("a").expiringAt(Value.NEVER));
        b.clusterMillis += elapsedMillis;

        assertThat(updateAfterReadingMarkers(b.clusterMillis + ttlMillis))
                .isInstanceOf(isFetched ? Change.VersionMismatch.class : Change.Store.class);
    }

    @Test
    void wrongClocksDoNotMixGenerations() {
        a.wallMillis = 2 * NOW_MILLIS;
        a.update(enabling("old").expiringAt(SOON));
        a.wallMillis = 0;
        a.clusterMillis = SOON;
        a.update(enabling("new").expiringAt(LATER));
        mergeAll(a, b);
        b.update(enabling("slow").expiringAt(LATER));

        assertThat(flagsAt(SOON)).containsExactly("new", "slow");
    }

    @Test
    void anUnknownOrSteppedClusterTimeDoesNotExpireTheMap() {
        a.update(enabling("a").expiringAt(SOON));
        a.apply(
                new MapWrite(
                        enabling("b").expiringAt(LATER),
                        Siblings.NONE,
                        Siblings.NONE,
                        null,
                        SeenCounters.NONE,
                        LATER,
                        3,
                        NOW_MILLIS,
                        LATER,
                        256,
                        null));
        a.clusterMillis = Value.NO_TIME;
        a.wallMillis = LATER;
        a.update(enabling("c"));

        assertThat(flagsAt(SOON)).containsExactly("a", "b", "c");
    }

    @Test
    void expiredGenerationsAreLimitedAndNeverFillTheMap() {
        for (int i = 0; i < 100; i++) {
            a.clusterMillis += 1_000;
            a.update(enabling("f").expiringAt(a.clusterMillis + 1_000));
        }
        assertThat(a.siblings().values()).hasSize(2 * (MapWrite.MAX_ENDED_MARKERS + 1));
        a.clusterMillis += 1_000;

        a.update(new MapUpdate(List.of(MapEntry.flag("x".repeat(97))), List.of(), List.of(), 100));

        assertThat(a.siblings().values()).hasSize(1);
    }
}
