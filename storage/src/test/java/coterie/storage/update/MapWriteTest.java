package coterie.storage.update;

import static coterie.storage.MapReplica.adding;
import static coterie.storage.MapReplica.clearing;
import static coterie.storage.MapReplica.mergeAll;
import static coterie.storage.MapReplica.removing;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.property.Property;
import coterie.storage.MapReplica;
import coterie.storage.map.CounterFolding;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.EntryCounts;
import coterie.storage.version.Siblings;
import coterie.storage.version.SiblingsDelta;
import coterie.storage.version.Tombstone;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MapWriteTest {

    private static final Content PLAIN = new Content("text/plain", new byte[] {1});
    private static final MapEntry TEA = MapEntry.element("items", "tea");

    private final MapReplica a = new MapReplica(1);
    private final MapReplica b = new MapReplica(2);

    @Test
    void replicasConvergeAndCountEachIncrementOnceInAnySchedule() {
        Property.forAll(
                300,
                random -> random.nextLong(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    MapReplica[] replicas = {
                        new MapReplica(1), new MapReplica(2), new MapReplica(3)
                    };
                    List<Siblings> inFlight = new ArrayList<>(List.of(Siblings.NONE));
                    Set<Integer> ids = new HashSet<>();
                    long sum = 0;
                    for (int step = 0; step < 60; step++) {
                        MapReplica replica = replicas[random.nextInt(3)];
                        int number = random.nextInt(12);
                        MapEntry element = MapEntry.element("s", "e" + number % 3);
                        switch (random.nextInt(7)) {
                            case 0 -> {
                                replica.increment("", number - 5);
                                sum += number - 5;
                            }
                            case 1 -> {
                                replica.increment("id" + number, number);
                                sum += ids.add(number) ? number : 0;
                            }
                            case 2 ->
                                    replica.update(
                                            adding(element, MapEntry.register("r", "" + step)));
                            case 3 ->
                                    replica.update(
                                            removing(element),
                                            inFlight.get(random.nextInt(inFlight.size())),
                                            null);
                            case 4 -> replica.renewIncarnation();
                            default -> replica.merge(inFlight.get(random.nextInt(inFlight.size())));
                        }
                        inFlight.add(replica.siblings());
                    }
                    mergeAll(replicas);
                    inFlight.forEach(replicas[0]::merge);

                    assertThat(replicas[0].counterValue()).isEqualTo(sum);
                    assertThat(Stream.of(replicas).map(MapReplica::siblings))
                            .containsOnly(replicas[1].siblings());
                });
    }

    @Test
    void addWinsOverConcurrentRemovalAndStaleMergeDoesNotUndoRemoval() {
        MapEntry milk = MapEntry.element("items", "milk");
        a.update(adding(TEA, milk, MapEntry.flag("open")));
        Siblings staleState = a.siblings();
        mergeAll(a, b);

        a.update(removing(TEA, milk, MapEntry.flag("open")));
        b.update(adding(TEA, MapEntry.flag("open")));
        mergeAll(a, b);
        a.merge(staleState);

        assertThat(a.view().sets()).isEqualTo(Map.of("items", Set.of("tea")));
        assertThat(a.view().flags()).containsExactly("open");
    }

    @Test
    void clientContextLimitsTheRemovalOfElementsAndIncrements() {
        a.update(adding(MapEntry.element("n", "seen"), MapEntry.counter("n", "", 5)));
        Siblings seen = a.siblings();
        a.update(adding(MapEntry.element("n", "later"), MapEntry.counter("n", "", 3)));

        a.updateAfterReading(clearing("n"), seen);

        assertThat(a.view().sets()).isEqualTo(Map.of("n", Set.of("later")));
        assertThat(a.counterValue()).isEqualTo(3);
    }

    @Test
    void removalFailsIfItsContextDoesNotSayHowMuchOfAGrownCounterItSaw() {
        a.increment("", 5);
        CausalContext context = a.siblings().context();
        a.increment("", 3);

        assertThat(a.update(clearing("n"), a.siblings(), context))
                .isEqualTo(Change.CounterChanged.COUNTER_CHANGED);
        assertThat(a.write(Tombstone.TOMBSTONE, context))
                .isEqualTo(Change.CounterChanged.COUNTER_CHANGED);
        assertThat(a.counterValue()).isEqualTo(8);
    }

    @Test
    void collectorOfABusyCounterLeavesOneRemoval() {
        long collected = 0;
        for (int i = 1; i <= 10; i++) {
            a.increment("", i);
            Siblings seen = a.siblings();
            collected += a.counterValue();
            a.increment("", 100);
            a.updateAfterReading(clearing("n"), seen);
        }

        assertThat(collected + a.counterValue()).isEqualTo(1_055);
        assertThat(EntryCounts.of(a.siblings().values()).removals()).isOne();
    }

    @Test
    void aDeleteKeepsTheIncrementsThatItsContextHasNotSeen() {
        a.increment("", 1);
        Siblings seen = a.siblings();
        a.increment("", 2);
        a.increment("id", 4);
        b.increment("", 8);
        mergeAll(a, b);

        b.deleteAfterReading(seen);

        assertThat(b.counterValue()).isEqualTo(14);
    }

    @Test
    void aDeleteFailsIfAFoldHasMixedWhatItsContextSawWithMore() {
        b.increment("seen", 1_000);
        Siblings seen = b.siblings();
        a.increment("unseen", 1);
        mergeAll(a, b);
        a.foldAll();

        assertThat(a.deleteAfterReading(seen)).isEqualTo(Change.CounterChanged.COUNTER_CHANGED);
        Siblings folded = a.siblings();
        a.increment("", 2);
        a.deleteAfterReading(folded);
        assertThat(a.counterValue()).isEqualTo(2);
    }

    @Test
    void aRemovalFailsIfAConcurrentFoldMayMixWhatItsContextSawWithMore() {
        a.increment("seen", 1_000);
        Siblings seen = a.siblings();
        a.increment("unseen", 1);
        mergeAll(a, b);
        b.wallMillis += CounterFolding.RETRY_WINDOW_MILLIS + 1;
        b.clusterMillis = b.wallMillis;
        a.foldAll();

        assertThat(List.of(b.deleteAfterReading(seen), b.updateAfterReading(clearing("n"), seen)))
                .containsOnly(Change.CounterChanged.COUNTER_CHANGED);
        mergeAll(a, b);
        assertThat(b.counterValue()).isEqualTo(1_001);
    }

    @Test
    void aRemovedCountStaysRemovedHoweverManyRemovalsFollow() {
        MapReplica away = new MapReplica(3);
        away.increment("", 1_000);
        b.merge(away.siblings());
        b.update(clearing("n"));
        b.wallMillis++;

        int rounds = 0;
        while (a.update(newCounters(rounds)) instanceof Change.Store) {
            assertThat(++rounds).isLessThan(20);
            b.merge(a.siblings());
            assertThat(b.write(Tombstone.TOMBSTONE, null)).isInstanceOf(Change.Store.class);
            a.merge(b.siblings());
        }

        assertThat(rounds).isGreaterThan(10);
        assertThat(a.update(adding(TEA))).isInstanceOf(Change.Store.class);
        away.increment("", 1);
        b.merge(away.siblings());
        assertThat(b.counterValue()).isEqualTo(1);
    }

    private static MapUpdate newCounters(int round) {
        return adding(
                IntStream.range(0, MapUpdate.MAX_ENTRIES)
                        .mapToObj(i -> MapEntry.counter(round + "c" + i, "", 1))
                        .toArray(MapEntry[]::new));
    }

    @Test
    void shareWithoutAnOriginIsRemovedExactly() {
        a.increment("", 600);
        a.increment("", 400);
        a.removeOrigins();
        b.merge(a.siblings());

        b.update(clearing("n"));
        a.increment("", 1);
        mergeAll(a, b);

        assertThat(b.counterValue()).isOne();
    }

    @Test
    void registerWriteReplacesTheObservedValueDespiteASlowClock() {
        a.update(adding(MapEntry.register("r", "1")));
        MapReplica c = new MapReplica(3);
        c.wallMillis -= 5;
        c.update(adding(MapEntry.register("r", "3")));
        mergeAll(a, b);
        b.wallMillis -= 60_000;

        b.update(adding(MapEntry.register("r", "2")));
        mergeAll(a, b, c);

        assertThat(a.view().registers()).isEqualTo(Map.of("r", "2"));
    }

    @Test
    void aCounterHasOneTotalForEachActorAndDoesNotOverflow() {
        for (int i = 0; i < 3; i++) {
            a.increment("", Long.MAX_VALUE);
        }

        assertThat(a.siblings().values()).hasSize(1);
        assertThat(a.view().counters())
                .containsEntry(
                        "n", BigInteger.valueOf(Long.MAX_VALUE).multiply(BigInteger.valueOf(3)));
    }

    @Test
    void aMapBeyondItsLimitsCannotGrowButCanChangeAndShrink() {
        for (MapReplica replica : List.of(a, b)) {
            replica.increment("", 1);
            replica.update(
                    adding(
                            IntStream.range(1, MapUpdate.MAX_ENTRIES)
                                    .mapToObj(i ->
                                            MapEntry.element("s", replica.incarnation() + "/" + i))
                                    .toArray(MapEntry[]::new)));
        }
        assertThat(a.update(adding(TEA)))
                .isEqualTo(new Change.TooManySiblings(MapUpdate.MAX_ENTRIES));
        mergeAll(a, b);

        a.increment("", 1);
        assertThat(a.update(new MapUpdate(List.of(), List.of(TEA), List.of(), 10)))
                .isInstanceOf(Change.Store.class);
        a.update(clearing("s"));

        assertThat(a.counterValue()).isEqualTo(3);
        assertThat(a.update(new MapUpdate(List.of(TEA), List.of(), List.of(), 10)))
                .isEqualTo(new Change.SiblingsTooLarge(10));
    }

    @Test
    void mapsAndPlainValuesDoNotReplaceEachOther() {
        MapReplica plain = new MapReplica(3);
        plain.write(PLAIN, null);
        a.update(adding(TEA));
        mergeAll(a, b);

        assertThat(plain.update(adding(TEA))).isEqualTo(Change.WrongType.WRONG_TYPE);
        assertThat(a.write(PLAIN, a.siblings().context())).isEqualTo(Change.WrongType.WRONG_TYPE);

        a.increment("", 1);
        assertThat(b.write(PLAIN, a.siblings().context())).isEqualTo(Change.WrongType.WRONG_TYPE);
    }

    @Test
    void deltaCarriesFoldedCounterTotalInsteadOfReusingTheReceiversValue() {
        String field = "n".repeat(200);
        a.update(adding(MapEntry.counter(field, "one", 1)));
        a.update(adding(MapEntry.counter(field, "two", 2), MapEntry.element("s", "x".repeat(300))));
        mergeAll(a, b);
        a.apply(
                new FoldCounters(
                        CounterFolding.listCandidates(a.siblings(), null, Long.MAX_VALUE), 0));

        b.apply(
                new MergeDelta(
                        Objects.requireNonNull(SiblingsDelta.of(a.siblings(), _ -> true)), 3));

        assertThat(b.view().counters()).containsEntry(field, BigInteger.valueOf(3));
    }

    @Test
    void manyCountersAreDueForFoldingLongBeforeTheMapIsFull() {
        MapUpdate incrementAll =
                adding(
                        IntStream.range(0, 1_000)
                                .mapToObj(i -> MapEntry.counter("n" + i, "", 1))
                                .toArray(MapEntry[]::new));
        for (int actors = 1; actors <= 5; actors++) {
            a.renewIncarnation();
            a.update(incrementAll);
            assertThat(CounterFolding.isDue(a.siblings(), 3)).isEqualTo(actors == 5);
        }
    }

    @Test
    void namesAndElementsAreSortedByCodePoint() {
        a.update(
                adding(
                        MapEntry.flag("\uD83D\uDE00"),
                        MapEntry.flag("\uFFFD"),
                        MapEntry.flag("ab"),
                        MapEntry.flag("a")));

        assertThat(a.view().flags()).containsExactly("a", "ab", "\uFFFD", "\uD83D\uDE00");
    }
}
