package coterie.storage.update;

import static coterie.storage.EngineProbe.LIMITS;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

public class CoordinatedWriteTest {

    private final SequentialDotSource dotSource = new SequentialDotSource(16);
    private RecordLookup current = RecordLookup.Missing.MISSING;

    public static final class SequentialDotSource implements DotSource {
        private long last;
        private long incarnation = 1;

        public SequentialDotSource(long last) {
            this.last = last;
        }

        @Override
        public long incarnation() {
            return incarnation;
        }

        @Override
        public long lastCounter() {
            return last;
        }

        @Override
        public long nextCounter() {
            return ++last;
        }

        @Override
        public void renewIncarnation() {
            incarnation++;
        }
    }

    private static Value valueOfSize(int size) {
        return new Content("text/plain", new byte[size]);
    }

    private Change apply(@Nullable CausalContext context, Value value, SiblingLimits limits) {
        Change change =
                new CoordinatedWrite(context, value, 0, 3, limits).apply(current, dotSource);
        if (change instanceof Change.Store store) {
            current = new RecordLookup.Found(store.record());
        }
        return change;
    }

    /** Stores the value and returns the client's next context. */
    private CausalContext put(@Nullable CausalContext context, Value value) {
        Change change = apply(context, value, LIMITS);
        assertThat(change).isInstanceOf(Change.Store.class);
        return ((Change.Store) change).clientContext();
    }

    @Test
    void blindWritesBecomeSiblingsAndAClientReplacesOnlyItsOwnValue() {
        CausalContext first = put(null, valueOfSize(1));
        CausalContext second = put(null, valueOfSize(2));
        assertThat(current.siblings().values()).hasSize(2);
        assertThat(second.singleDots()).extracting(Dot::counter).containsExactly(18L);
        assertThat(second.covers(first)).isFalse();

        put(second, valueOfSize(3));
        assertThat(current.siblings().values())
                .extracting(Sibling::value)
                .containsExactly(valueOfSize(1), valueOfSize(3));
    }

    @Test
    void writeThatReplacesAllSiblingsReturnsTheFullContext() {
        put(null, valueOfSize(1));
        put(null, valueOfSize(2));

        CausalContext returnedContext = put(current.siblings().context(), valueOfSize(3));
        assertThat(returnedContext).isEqualTo(current.siblings().context());
        assertThat(returnedContext.singleDots()).isEmpty();
    }

    @Test
    void writeWithoutContextReplacesTombstonesWhenNoValueIsLive() {
        put(null, valueOfSize(1));
        put(null, Tombstone.TOMBSTONE);
        assertThat(current.siblings().isAbsent()).isTrue();

        put(null, valueOfSize(2));
        assertThat(current.siblings().values()).hasSize(1);
    }

    @Test
    void writeWithoutContextKeepsTombstonesWhenAValueIsLive() {
        CausalContext first = put(null, valueOfSize(1));
        put(null, valueOfSize(2));
        put(first, Tombstone.TOMBSTONE);
        assertThat(current.siblings().values()).hasSize(2);

        put(null, valueOfSize(3));
        assertThat(current.siblings().values()).hasSize(3);
    }

    @Test
    void deleteWithAnEmptyContextSupersedesNothing() {
        put(null, valueOfSize(1));
        put(CausalContext.EMPTY, Tombstone.TOMBSTONE);
        assertThat(current.siblings().values()).hasSize(2);
    }

    @Test
    void recordKeepsItsActorUntilTheIncarnationChanges() {
        put(null, valueOfSize(1));
        CausalContext fullContext = put(current.siblings().context(), valueOfSize(2));
        assertThat(fullContext.vector()).containsExactly(new Dot(new Actor(1, 17), 18));

        dotSource.renewIncarnation();
        assertThat(put(fullContext, valueOfSize(3)).vector())
                .containsExactly(new Dot(new Actor(1, 17), 18), new Dot(new Actor(2, 19), 19));
    }

    @Test
    void siblingLimitRejectsANewSiblingButAllowsReplacements() {
        SiblingLimits limitOfThree = new SiblingLimits(3, 1_000);
        CausalContext last = CausalContext.EMPTY;
        for (int i = 0; i < 3; i++) {
            last = put(null, valueOfSize(1));
        }

        long before = dotSource.lastCounter();
        assertThat(apply(null, valueOfSize(1), limitOfThree))
                .isEqualTo(new Change.TooManySiblings(3));
        assertThat(dotSource.lastCounter()).isEqualTo(before);
        assertThat(apply(last, valueOfSize(1), limitOfThree)).isInstanceOf(Change.Store.class);
        assertThat(apply(current.siblings().context(), valueOfSize(1), limitOfThree))
                .isInstanceOf(Change.Store.class);
    }

    @Test
    void recordOverTheLimitsAcceptsWritesThatDoNotGrowIt() {
        List<CausalContext> contexts = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            contexts.add(put(null, valueOfSize(100)));
        }
        SiblingLimits lowerLimits = new SiblingLimits(2, 150);

        assertThat(apply(null, valueOfSize(100), lowerLimits))
                .isEqualTo(new Change.TooManySiblings(2));
        assertThat(apply(contexts.get(0), valueOfSize(101), lowerLimits))
                .isEqualTo(new Change.SiblingsTooLarge(150));
        assertThat(apply(contexts.get(0), valueOfSize(100), lowerLimits))
                .isInstanceOf(Change.Store.class);
        assertThat(apply(current.siblings().context(), valueOfSize(150), lowerLimits))
                .isInstanceOf(Change.Store.class);
    }

    @Test
    void totalSizeOfSiblingsIsLimited() {
        SiblingLimits limits = new SiblingLimits(100, 10);
        assertThat(apply(null, valueOfSize(6), limits)).isInstanceOf(Change.Store.class);
        assertThat(apply(null, valueOfSize(4), limits)).isInstanceOf(Change.Store.class);
        assertThat(apply(null, valueOfSize(1), limits)).isEqualTo(new Change.SiblingsTooLarge(10));
        assertThat(apply(CausalContext.EMPTY, Tombstone.TOMBSTONE, limits))
                .isInstanceOf(Change.Store.class);
    }

    @Test
    void returnedContextIncludesEachNewDotUntilItReachesTheSizeLimit() {
        put(null, valueOfSize(1));
        CausalContext context = CausalContext.EMPTY;
        for (int i = 0; i < CoordinatedWrite.MAX_RESPONSE_SINGLE_DOTS; i++) {
            CausalContext returnedContext = put(context, valueOfSize(1));
            assertThat(returnedContext.covers(context)).isTrue();
            assertThat(returnedContext.singleDots()).hasSize(i + 1);
            context = returnedContext;
        }
        assertThat(current.siblings().values()).hasSize(2);

        assertThat(put(context, valueOfSize(1))).isEqualTo(context);
        assertThat(put(context, valueOfSize(1))).isEqualTo(context);
        assertThat(current.siblings().values()).hasSize(3);
    }

    @Test
    void aContextWithADotThatWasNotYetIssuedIsRejected() {
        Dot issued = new Dot(new Actor(1, 3), 16);
        assertThat(apply(CausalContext.EMPTY.withAllUpTo(issued), valueOfSize(1), LIMITS))
                .isInstanceOf(Change.Store.class);
        Dot unissuedDot = new Dot(new Actor(1, 3), 18);
        assertThat(apply(CausalContext.EMPTY.withSingleDot(unissuedDot), valueOfSize(1), LIMITS))
                .isEqualTo(new Change.UnissuedDot(17));
    }

    @Test
    void mergingALocalDotThatTheShardLostRenewsTheIncarnation() {
        Dot lostDot = new Dot(new Actor(1, 17), 17);
        Siblings peerSiblings =
                Siblings.of(
                        CausalContext.EMPTY.withAllUpTo(lostDot),
                        List.of(new Sibling(lostDot, 0, valueOfSize(1))));

        new Merge(new ReplicatedRecord(peerSiblings, 3), false).apply(current, dotSource);
        assertThat(dotSource.incarnation()).isEqualTo(2);
    }

    @Test
    void aMergeKeepsTheRecordsActor() {
        put(null, valueOfSize(1));
        Dot peerDot = new Dot(new Actor(9, 5), 5);
        Siblings peerSiblings =
                Siblings.of(
                        CausalContext.EMPTY.withAllUpTo(peerDot),
                        List.of(new Sibling(peerDot, 0, valueOfSize(2))));

        Change change =
                new Merge(new ReplicatedRecord(peerSiblings, 3), false).apply(current, dotSource);
        assertThat(change).isInstanceOf(Change.Store.class);
        assertThat(((Change.Store) change).record().actor()).isEqualTo(new Actor(1, 17));
    }

    @Test
    void emptyMergeSkipsAMissingRecordButRewritesACorruptOne() {
        assertThat(
                        new Merge(new ReplicatedRecord(Siblings.NONE, 3), true)
                                .apply(RecordLookup.Missing.MISSING, dotSource))
                .isInstanceOf(Change.Unchanged.class);
        assertThat(
                        new Merge(new ReplicatedRecord(Siblings.NONE, 3), true)
                                .apply(RecordLookup.Corrupt.CORRUPT, dotSource))
                .isInstanceOf(Change.Store.class);
    }
}
