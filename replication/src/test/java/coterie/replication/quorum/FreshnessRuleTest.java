package coterie.replication.quorum;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.Freshness;
import coterie.replication.api.Freshness.Result;
import coterie.storage.map.CounterFolding;
import coterie.storage.map.MapEntry;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FreshnessRuleTest {

    private static final long NOW = 100_000;
    private static final Content VALUE = new Content("text/plain", "v".getBytes(UTF_8));
    private static final Siblings OLD = write(Siblings.NONE, 1, 0, VALUE);

    /** Each write has an actor of its own. */
    private static Siblings write(Siblings replaced, int actor, long millis, Value value) {
        return replaced.write(
                replaced.context(), new Sibling(new Dot(new Actor(actor, 1), 1), millis, value));
    }

    private static Result judge(Siblings result, Siblings other, boolean lastWriteWins) {
        return new FreshnessRule(2, lastWriteWins, NOW, NOW)
                .judge(result, List.of(other, other), 0, false)
                .result();
    }

    @ParameterizedTest
    @CsvSource({
        "2, 0, 5, false, STALE",
        "1, 0, 3000, false, FRESH",
        "1, 0, 3001, false, STALE",
        "1, 0, 3001, true, FRESH",
        "1, 1, 5, false, UNKNOWN",
        "0, 2, 5, false, UNKNOWN",
        "0, 1, 5, false, FRESH"
    })
    void readIsStaleIfWPrimariesAreAheadOrOneByAnOldWrite(
            int ahead, int silent, long ageMillis, boolean isGuaranteed, Result expected) {
        List<Siblings> others = Collections.nCopies(ahead, write(OLD, 2, NOW - ageMillis, VALUE));

        assertThat(new FreshnessRule(2, false, NOW, NOW).judge(OLD, others, silent, isGuaranteed))
                .isEqualTo(
                        new Freshness(
                                expected, expected == Result.STALE ? ageMillis : Freshness.NO_AGE));
    }

    @Test
    void missedDeleteCountsOnlyIfTheClientGotAValue() {
        Siblings deleted = write(OLD, 2, NOW, Tombstone.TOMBSTONE);

        assertThat(judge(OLD, deleted, false)).isEqualTo(Result.STALE);
        assertThat(judge(Siblings.NONE, deleted, false)).isEqualTo(Result.FRESH);
    }

    @Test
    void expiredValuesAndPrunedContextsMakeNoDifference() {
        Siblings expired = write(Siblings.NONE, 2, 0, VALUE.expiringAt(NOW - 1));
        Siblings replaced = write(OLD, 2, 0, VALUE);

        assertThat(judge(Siblings.NONE, expired, false)).isEqualTo(Result.FRESH);
        assertThat(judge(OLD, expired.withExpiredAsTombstones(NOW), false)).isEqualTo(Result.FRESH);
        assertThat(judge(replaced.withPrunedContext(replaced.prunableEntries()), replaced, false))
                .isEqualTo(Result.FRESH);
    }

    @ParameterizedTest
    @CsvSource({"1, FRESH", "-1, STALE"})
    void missedTouchCountsOnlyIfItChangesWhatIsVisible(long lifeMillis, Result expected) {
        Sibling value =
                new Sibling(new Dot(new Actor(1, 1), 1), 0, VALUE.expiringAt(NOW + lifeMillis));
        CausalContext context = CausalContext.EMPTY.withAllUpTo(value.dot());
        Siblings touched =
                Siblings.of(
                        context.withAllUpTo(new Dot(new Actor(2, 1), 1)),
                        List.of(value.touched(2 * NOW)));

        assertThat(judge(Siblings.of(context, List.of(value)), touched, false)).isEqualTo(expected);
    }

    private static Siblings withElement(Siblings map, int actor, String element) {
        Content entry = MapEntry.element("set", element).toContent();
        return map.write(
                CausalContext.EMPTY, new Sibling(new Dot(new Actor(actor, 1), 1), NOW, entry));
    }

    @Test
    void smallMapsAreComparedByTheirFieldsAndLargeOnesByTheirEntries() {
        Siblings small = withElement(Siblings.NONE, 1, "a");
        Siblings large = small;
        for (int actor = 10; !large.isLargeMap(); actor++) {
            large = withElement(large, actor, "e" + actor);
        }

        assertThat(judge(small, withElement(small, 2, "a"), false)).isEqualTo(Result.FRESH);
        assertThat(judge(small, withElement(small, 2, "b"), false)).isEqualTo(Result.STALE);
        assertThat(judge(large, withElement(large, 2, "b"), false)).isEqualTo(Result.STALE);
        assertThat(judge(withElement(large, 2, "b"), large, false)).isEqualTo(Result.FRESH);
    }

    @Test
    void foldedCounterLooksLikeItsSubtotals() {
        Siblings counter = Siblings.NONE;
        for (int actor = 1; actor <= 3; actor++) {
            Content entry = MapEntry.counter("hits", "", actor).toContent();
            counter =
                    counter.write(
                            CausalContext.EMPTY,
                            new Sibling(new Dot(new Actor(actor, 1), 1), 0, entry));
        }
        Siblings folded =
                CounterFolding.fold(counter, CounterFolding.listCandidates(counter, null, NOW));

        assertThat(folded.values()).hasSize(1);
        assertThat(judge(counter, folded, false)).isEqualTo(Result.FRESH);
        assertThat(judge(folded, counter, false)).isEqualTo(Result.FRESH);
        assertThat(judge(counter, withElement(folded, 4, "a"), false)).isEqualTo(Result.STALE);
    }

    @Test
    void withLastWriteWinsOnlyAnotherWinnerCounts() {
        Siblings winner = write(Siblings.NONE, 2, NOW, VALUE);

        assertThat(judge(winner, OLD, true)).isEqualTo(Result.FRESH);
        assertThat(judge(winner, OLD, false)).isEqualTo(Result.STALE);
        assertThat(judge(OLD, winner, true)).isEqualTo(Result.STALE);
    }
}
