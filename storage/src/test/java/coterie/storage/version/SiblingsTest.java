package coterie.storage.version;

import static coterie.storage.MapReplica.adding;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import coterie.storage.MapReplica;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapView;
import coterie.storage.memory.HeapCost;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One example of each rule of {@link Siblings}. The laws are in the tests of whole histories. */
class SiblingsTest {

    private static final long SOON = 1_800_000_001_000L;
    private static final Content X = new Content("t", new byte[] {1});
    private static final Content Y = new Content("t", new byte[] {2, 2});
    private static final Sibling A = new Sibling(dot(1), 10, X);
    private static final Sibling B = new Sibling(dot(2), 20, Y);
    private static final Sibling C = new Sibling(dot(3), 5, Tombstone.TOMBSTONE);
    private static final Attempt TAG = new Attempt(77, 1).describing(X, false);
    private static final FinishedWrites FINISHED =
            FinishedWrites.NONE.plus(List.of(TAG.fingerprint()), 1);

    private static Dot dot(long actor) {
        return new Dot(new Actor(actor, 1), 1);
    }

    private static CausalContext contextOf(Sibling... siblings) {
        return CausalContext.of(Siblings.dotsOf(List.of(siblings)), List.of());
    }

    private static Siblings of(Sibling... siblings) {
        return Siblings.of(contextOf(siblings), List.of(siblings));
    }

    private static Sibling expiring(Sibling sibling) {
        return sibling.withValue(((Content) sibling.value()).expiringAt(SOON));
    }

    private static Siblings merged(Siblings first, Siblings second) {
        assertThat(second.merge(first)).isEqualTo(first.merge(second));
        return first.merge(second);
    }

    private static void assertDiverged(Siblings first, Siblings second) {
        assertThatExceptionOfType(DivergedException.class).isThrownBy(() -> first.merge(second));
        assertThatExceptionOfType(DivergedException.class).isThrownBy(() -> second.merge(first));
    }

    private static MapReplica mapWithFlags(int count) {
        MapReplica map = new MapReplica(1);
        map.update(
                adding(
                        IntStream.range(0, count)
                                .mapToObj(i -> MapEntry.flag("f" + i))
                                .toArray(MapEntry[]::new)));
        return map;
    }

    private static Sibling first(MapReplica map, Predicate<Value> condition) {
        return map.siblings().values().stream()
                .filter(sibling -> condition.test(sibling.value()))
                .findFirst()
                .orElseThrow();
    }

    /** A map whose counter was read and then removed, which leaves a record of the removal. */
    private static MapReplica withRemovedCounter(int flags) {
        MapReplica map = mapWithFlags(flags);
        MapReplica other = new MapReplica(2);
        other.increment("", 1);
        map.merge(other.siblings());
        map.updateAfterReading(MapReplica.clearing("n"), map.siblings());
        return map;
    }

    @Test
    void partsAreSortedAndChecked() {
        assertThat(of(B, C, A).values()).containsExactly(A, B, C);
        assertThat(of()).isSameAs(Siblings.NONE);
        assertThat(of(A, B, C).sizeBytes()).isEqualTo(3);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Siblings.of(contextOf(A), List.of(A, B)));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Siblings.of(contextOf(A), List.of(A, A)));
    }

    @Test
    void equalityCoversContextValuesAndFinishedWrites() {
        assertThat(of(A))
                .isEqualTo(of(A))
                .isNotEqualTo(Siblings.of(contextOf(A, B), List.of(A)))
                .isNotEqualTo(of(A.withValue(Y)))
                .isNotEqualTo(of(A).withFinished(FINISHED))
                .isNotEqualTo(A);
        assertThat(of(A).toString()).doesNotContain("finished");
        assertThat(of(A).withFinished(FINISHED).toString()).contains("finished");
    }

    @Test
    void writeReplacesWhatItsContextCoversAndNeedsANewDot() {
        assertThat(of(B, C).write(contextOf(C), A).values()).containsExactly(A, B);
        assertThat(of(B, C).write(contextOf(B, C), A).values()).containsExactly(A);
        assertThatIllegalStateException().isThrownBy(() -> of(A).write(CausalContext.EMPTY, A));
        assertThatIllegalStateException().isThrownBy(() -> of(B).write(contextOf(A), A));
    }

    @Test
    void mergeKeepsConcurrentSiblingsAndDropsSupersededOnes() {
        Siblings replaced = of(A).write(contextOf(A), B);

        assertThat(merged(of(A, C), of(B, C))).isEqualTo(of(A, B, C));
        assertThat(merged(of(A), of(B))).isEqualTo(of(A, B));
        assertThat(merged(of(A), of(A, B, C))).isEqualTo(of(A, B, C));
        assertThat(merged(of(A, C), replaced).values()).containsExactly(B, C);
        assertThat(merged(of(A), replaced)).isEqualTo(replaced);
        assertThat(
                        merged(
                                        Siblings.of(contextOf(A), List.of()),
                                        Siblings.of(contextOf(B), List.of()))
                                .context())
                .isEqualTo(contextOf(A, B));
    }

    @Test
    void mergeThatAddsNothingCreatesNoCopy() {
        Siblings older = of(A);
        Siblings newer = older.write(contextOf(A), B);

        assertThat(older.merge(newer)).isSameAs(newer);
        assertThat(older.merge(of(A))).isSameAs(older);
        assertThat(older.withFinished(FinishedWrites.NONE)).isSameAs(older);
        assertThat(older.withCancellation(contextOf(A))).isSameAs(older);
        assertThat(older.withPrunedContext(contextOf(A))).isSameAs(older);
        assertThat(older.visibleAt(SOON, true)).isSameAs(older);
    }

    @Test
    void lossBeatsOnlyAnUnwrittenKey() {
        assertThat(merged(Siblings.LOST, Siblings.NONE).isLost()).isTrue();
        assertThat(merged(Siblings.LOST, Siblings.LOST).isLost()).isTrue();
        assertThat(merged(Siblings.LOST, of(A))).isEqualTo(of(A));
        assertThat(merged(Siblings.LOST, Siblings.GIVEN_UP)).isEqualTo(Siblings.GIVEN_UP);
        assertThat(Stream.of(Siblings.NONE, Siblings.LOST, Siblings.GIVEN_UP, of(C)))
                .filteredOn(Siblings::hasNoWrite)
                .containsExactly(Siblings.NONE, Siblings.LOST);
    }

    @Test
    void equalContextsWithDifferentValuesHaveDiverged() {
        assertDiverged(of(A), of(A.withValue(Y)));
        assertDiverged(of(A, B), of(A.withValue(Y)));
        assertDiverged(of(A, B), of(A, B).without(A::equals));
        assertDiverged(of(A.withTag(TAG), B), of(A, B).without(A::equals));
        assertDiverged(of(expiring(A), B), of(expiring(A.withValue(Y))));
        assertDiverged(of(A, B), of(A.withValue(Tombstone.TOMBSTONE)));
        assertDiverged(of(expiring(A), B), of(A));
        assertDiverged(of(A.touched(SOON), B), of(A.withValue(Y).touched(SOON)));
    }

    @Test
    void valuesThatChangeWithoutANewDotMayBeMissingUnderAnEqualContext() {
        MapReplica map = mapWithFlags(1);
        Sibling flag = first(map, Value::isFieldEntry);
        map.update(adding(MapEntry.counter("c", "", 1)).expiringAt(SOON));

        for (Sibling unstable :
                List.of(
                        expiring(A),
                        A.touched(Value.NEVER),
                        flag.withTag(TAG),
                        first(map, Value::isCounterTotal),
                        first(map, Value::isExpiryMarker),
                        first(withRemovedCounter(1), Value::isCounterRemoval))) {
            Siblings without = of(unstable, B).without(unstable::equals);
            assertThat(merged(of(unstable, B), without)).isEqualTo(without);
        }
    }

    @Test
    void copyOfAFinishedWriteIsDroppedWhereverItArrives() {
        Sibling other = B.withTag(new Attempt(78, 1).describing(Y, false));
        Siblings late = of(A.withTag(TAG), other, C);
        Siblings finished = late.withFinished(FINISHED);

        assertThat(finished.values()).containsExactly(other, C);
        assertThat(merged(late, finished)).isEqualTo(finished);
        assertThat(merged(of(A.withTag(TAG)), of(B).withFinished(FINISHED)).values())
                .containsExactly(B);
        assertThat(merged(of(B), of(B).withFinished(FINISHED)).finished()).isEqualTo(FINISHED);
    }

    @Test
    void copyMayBeMissingOnceFinishedWritesHaveBeenForgotten() {
        FinishedWrites overflowed =
                FinishedWrites.NONE.plus(
                        LongStream.rangeClosed(0, FinishedWrites.MAX_WRITES).boxed().toList(), 9);
        Siblings without = of(A, B).without(A::equals).withFinished(overflowed);

        assertThat(merged(of(A.withTag(TAG), B), without)).isEqualTo(without);
        assertDiverged(of(A, B), without);
    }

    @Test
    void cancellationRemovesOnlyTheEarlierAttempt() {
        CausalContext cancellation = new Attempt(77, 2).cancellationFor(CausalContext.EMPTY);

        assertThat(of(A.withTag(TAG), B).withCancellation(cancellation).values())
                .containsExactly(B);
    }

    @Test
    void removalOfAMapEntryAlsoRemovesItsResentCopy() {
        Sibling entry = first(mapWithFlags(1), Value::isFieldEntry).withTag(TAG);
        Sibling copy = new Sibling(dot(9), 0, entry.value(), 0, TAG);
        Siblings removed = of(entry).write(contextOf(entry), C);

        assertThat(merged(of(entry, copy), removed).values()).containsExactly(C);
    }

    @Test
    void laterRevisionOfADotWins() {
        Sibling touched = A.touched(SOON);
        Sibling expired = expiring(A).toExpiredTombstone();
        MapReplica map = new MapReplica(1);
        map.update(adding(MapEntry.flag("f")).expiringAt(SOON));
        Siblings sealed = map.siblings().withExpiredAsTombstones(SOON);

        assertThat(merged(of(A), of(touched))).isEqualTo(of(touched));
        assertThat(merged(of(expiring(A)), of(expired))).isEqualTo(of(expired));
        assertThat(merged(map.siblings(), sealed)).isEqualTo(sealed).isNotEqualTo(map.siblings());
    }

    @Test
    void lastWriteWinsHidesOlderValuesEvenAfterTheWinnerExpires() {
        Siblings siblings = of(A, expiring(B));

        assertThat(siblings.visibleAt(SOON - 1, false)).isEqualTo(siblings);
        assertThat(siblings.visibleAt(SOON - 1, true).values()).containsExactly(expiring(B));
        assertThat(siblings.visibleAt(SOON, false).values()).containsExactly(A);
        assertThat(siblings.visibleAt(SOON, true).values()).isEmpty();
        assertThat(of(A, C).lastWritten()).isEqualTo(A);
        assertThat(of(first(withRemovedCounter(1), Value::isCounterRemoval), C).lastWritten())
                .isEqualTo(C);
    }

    @Test
    void expiredValuesBecomeTombstones() {
        Siblings siblings = of(A, expiring(B), C);

        assertThat(siblings.nextExpiryMillis()).isEqualTo(SOON);
        assertThat(siblings.withExpiredAsTombstones(SOON).values())
                .containsExactly(A, B.withValue(new Tombstone(SOON)), C);
        assertThat(siblings.withExpiredAsTombstones(SOON).nextExpiryMillis())
                .isEqualTo(Value.NEVER);
        assertThat(Stream.of(Siblings.NONE, of(C), of(A, C), of(C, A.withValue(C.value()), B)))
                .extracting(Siblings::isAbsent)
                .containsExactly(true, true, false, false);
    }

    @Test
    void onlyContentNeedsEqualPlainValues() {
        assertThat(of(A, B.withValue(X)).onlyContent(SOON)).isEqualTo(X.expiringAt(SOON));
        assertThat(Stream.of(Siblings.NONE, of(C), of(A, B), mapWithFlags(1).siblings()))
                .extracting(siblings -> siblings.onlyContent(SOON))
                .containsOnlyNulls();
    }

    @Test
    void touchRenewsOnlyWhatAReadReturns() {
        long later = SOON + 1;
        Sibling expiredCopy = expiring(B.withValue(X));
        Sibling exhausted = new Sibling(dot(1), 0, X, Long.MAX_VALUE, null);

        assertThat(of(A, B, C).touched(later, SOON, true).values())
                .containsExactly(A, B.touched(later), C);
        assertThat(of(A, expiredCopy).touched(later, SOON, false).values())
                .containsExactly(A.touched(later), expiredCopy);
        assertThat(Stream.of(of(C), of(expiring(A)), of(exhausted), mapWithFlags(1).siblings()))
                .extracting(siblings -> siblings.touched(later, SOON, false))
                .containsOnlyNulls();
    }

    @Test
    void onlyEntriesOfActorsWithoutAValueArePruned() {
        Dot ownGap = new Dot(A.dot().actor(), 5);
        Dot otherGap = new Dot(B.dot().actor(), 5);
        CausalContext context = contextOf(A, B).withSingleDot(ownGap).withSingleDot(otherGap);

        assertThat(Siblings.of(context, List.of(A)).withPrunedContext(context))
                .isEqualTo(Siblings.of(contextOf(A).withSingleDot(ownGap), List.of(A)));
    }

    @ParameterizedTest
    @ValueSource(ints = {2, PackedEntries.MIN_ENTRIES})
    void mapBehavesTheSameWhetherOrNotItIsPacked(int flags) {
        MapReplica map = mapWithFlags(flags);
        Siblings before = map.siblings();
        MapReplica other = new MapReplica(2);
        other.merge(before);
        other.increment("", 1);
        map.update(MapReplica.removing(MapEntry.flag("f0")).expiringAt(SOON));
        Siblings merged = merged(map.siblings(), other.siblings());

        assertThat(before.isLargeMap()).isEqualTo(flags > 2);
        assertThat(before.prunableEntries()).isEqualTo(CausalContext.EMPTY);
        assertThat(before.visibleAt(SOON, true)).isEqualTo(before);
        assertThat(before.hasCounters()).isFalse();
        assertThat(merged.hasCounters()).isTrue();
        assertThat(withRemovedCounter(flags).siblings().hasCounters()).isTrue();
        assertThat(MapView.of(merged).flags()).hasSize(flags - 1).doesNotContain("f0");
        assertThat(before.sizeBytes())
                .isEqualTo(before.values().stream().mapToLong(s -> s.value().sizeBytes()).sum());
        assertThat(merged.nextExpiryMillis()).isEqualTo(SOON);
        assertThat(merged.visibleAt(SOON - 1, false)).isSameAs(merged);
        assertThat(merged.visibleAt(SOON, false).values()).isEmpty();
        assertThat(merged.isAbsent()).isFalse();
        assertThat(merged.withExpiredAsTombstones(SOON).isAbsent()).isTrue();
    }

    @Test
    void removalsAloneAreNoMap() {
        Siblings removals =
                withRemovedCounter(1).siblings().without(s -> !s.value().isCounterRemoval());
        Value removal = removals.values().getFirst().value();
        Siblings many =
                of(
                        IntStream.rangeClosed(1, PackedEntries.MIN_ENTRIES)
                                .mapToObj(actor -> new Sibling(dot(actor), 0, removal))
                                .toArray(Sibling[]::new));

        assertThat(Stream.of(removals, many)).noneMatch(Siblings::hasMapEntries);
        assertThat(removals.merge(of(A)).visibleAt(SOON, false).values()).containsExactly(A);
    }

    @Test
    void heapUsageCountsOverheadAndWholeRegions() {
        Content huge = new Content("t", new byte[(int) HeapCost.MAX_EXACT_BYTES + 1]);
        Siblings map = mapWithFlags(PackedEntries.MIN_ENTRIES).siblings();
        long overhead = of(A, B).heapBytes() - of(A, B).sizeBytes();

        assertThat(of(A.withValue(huge)).heapBytes())
                .isEqualTo(huge.heapBytes())
                .isGreaterThan(huge.sizeBytes());
        assertThat(map.heapBytes() - map.sizeBytes())
                .isPositive()
                .isLessThan(overhead * (map.values().size() - 1));
    }
}
