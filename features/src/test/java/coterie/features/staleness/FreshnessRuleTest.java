package coterie.features.staleness;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.status.Freshness;
import coterie.cluster.status.Freshness.Result;
import coterie.features.staleness.FreshnessRule.Others;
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
import java.util.List;
import org.jspecify.annotations.Nullable;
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
        return new FreshnessRule(2, true, lastWriteWins, NOW, NOW)
                .judge(result, new Others(List.of(other, other), 0), Others.NONE, false)
                .result();
    }

    /** A node is A if it is ahead by a new write, O by an old one, S if silent, and = otherwise. */
    @ParameterizedTest
    @CsvSource({
        "strict, AA, '', false, STALE,",
        "strict, A=, '', false, FRESH, WEAKER_WRITE",
        "strict, O=, '', false, STALE,",
        "strict, O, '', true, FRESH, WEAKER_WRITE",
        "strict, AS, '', false, UNKNOWN, SILENT_QUORUM",
        "strict, SS, '', false, UNKNOWN, SILENT_QUORUM",
        "strict, S, SS, true, FRESH, WEAKER_WRITE",
        "strict, =, OO, true, FRESH, WEAKER_WRITE",
        "sloppy, ==, ==, false, FRESH,",
        "sloppy, O, '', true, STALE,",
        "sloppy, S, '', true, UNKNOWN, SILENT_PRIMARY",
        "sloppy, S, S=, false, UNKNOWN, SILENT_QUORUM",
        "sloppy, =, SS, false, UNKNOWN, SILENT_QUORUM",
        "sloppy, =, AS, false, UNKNOWN, SILENT_QUORUM",
        "sloppy, =, AA, false, STALE,",
        "sloppy, A, A=, false, STALE,",
        "sloppy, =, S=, false, FRESH, WEAKER_WRITE"
    })
    void readIsFreshOnlyIfTheOtherNodesCannotHaveAcknowledgedAWrite(
            String bucket,
            String primaries,
            String fallbacks,
            boolean overlaps,
            Result result,
            Freshness.@Nullable Doubt doubt) {
        Freshness freshness =
                new FreshnessRule(2, bucket.equals("sloppy"), false, NOW, NOW)
                        .judge(OLD, others(primaries), others(fallbacks), overlaps);

        long ageMillis = primaries.contains("O") ? 3_001 : 3_000;
        assertThat(freshness)
                .isEqualTo(
                        new Freshness(
                                result,
                                result == Result.STALE ? ageMillis : Freshness.NO_AGE,
                                doubt));
    }

    private static Others others(String nodes) {
        List<Siblings> records =
                nodes.replace("S", "")
                        .chars()
                        .mapToObj(node ->
                                node == '='
                                        ? OLD
                                        : write(OLD, 2, NOW - (node == 'O' ? 3_001 : 3_000), VALUE))
                        .toList();
        return new Others(records, nodes.length() - records.size());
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
                CounterFolding.fold(
                        counter, CounterFolding.listCandidates(counter, null, Long.MAX_VALUE));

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
