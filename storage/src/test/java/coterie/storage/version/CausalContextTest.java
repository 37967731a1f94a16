package coterie.storage.version;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class CausalContextTest {

    /**
     * A small set of dots: six for each of six actors. Half of the actors have a negative
     * incarnation.
     */
    private static final List<Dot> ALL_DOTS = allDots();

    private static List<Dot> allDots() {
        List<Dot> dots = new ArrayList<>();
        for (long incarnation : new long[] {1, -1}) {
            for (long firstCounter = 1; firstCounter <= 3; firstCounter++) {
                for (long counter = firstCounter; counter <= firstCounter + 5; counter++) {
                    dots.add(new Dot(new Actor(incarnation, firstCounter), counter));
                }
            }
        }
        return dots;
    }

    private static final Gen<List<Dot>> DOTS = Gen.lists(Gen.oneOf(ALL_DOTS), 0, 8);

    private static boolean covers(List<Dot> vector, List<Dot> singleDots, Dot dot) {
        boolean isCoveredByVector =
                vector.stream()
                        .anyMatch(entry ->
                                entry.actor().equals(dot.actor())
                                        && dot.counter() <= entry.counter());
        return isCoveredByVector || singleDots.contains(dot);
    }

    @Test
    void contextCoversExactlyItsVectorAndSingleDotsInAnyInputOrder() {
        Property.forAll(
                2_000,
                Gen.lists(DOTS, 2, 2),
                parts -> {
                    List<Dot> vector = parts.getFirst();
                    List<Dot> singleDots = parts.getLast();
                    CausalContext context = CausalContext.of(vector, singleDots);
                    ALL_DOTS.forEach(dot ->
                            assertThat(context.covers(dot))
                                    .isEqualTo(covers(vector, singleDots, dot)));
                    List<Dot> shuffled = new ArrayList<>(singleDots);
                    Collections.reverse(shuffled);
                    assertThat(CausalContext.of(vector.reversed(), shuffled)).isEqualTo(context);
                    assertThat(CausalContext.of(context.vector(), context.singleDots()))
                            .isEqualTo(context);
                    assertCanonical(context);
                });
    }

    private static void assertCanonical(CausalContext context) {
        assertThat(context.vector()).isSorted();
        assertThat(context.vector()).extracting(Dot::actor).doesNotHaveDuplicates();
        assertThat(context.singleDots())
                .isSorted()
                .doesNotHaveDuplicates()
                .noneMatch(dot -> dot.counter() == dot.actor().firstCounter());
        context.singleDots()
                .forEach(dot -> assertThat(covers(context.vector(), List.of(), dot)).isFalse());
    }

    @Test
    void joinIsTheCanonicalUnion() {
        Property.forAll(
                2_000,
                Gen.lists(DOTS, 6, 6),
                parts -> {
                    CausalContext a = CausalContext.of(parts.get(0), parts.get(1));
                    CausalContext b = CausalContext.of(parts.get(2), parts.get(3));
                    CausalContext c = CausalContext.of(parts.get(4), parts.get(5));
                    CausalContext joined = a.join(b);
                    ALL_DOTS.forEach(dot ->
                            assertThat(joined.covers(dot))
                                    .isEqualTo(a.covers(dot) || b.covers(dot)));
                    assertCanonical(joined);
                    assertThat(joined).isEqualTo(b.join(a));
                    assertThat(joined.hashCode()).isEqualTo(b.join(a).hashCode());
                    assertThat(joined.join(c)).isEqualTo(a.join(b.join(c)));
                    assertThat(a.join(a)).isSameAs(a);
                    assertThat(joined.covers(a) && joined.covers(b)).isTrue();
                });
    }

    @Test
    void contextCoversAnotherExactlyWhenItCoversAllItsEntries() {
        Property.forAll(
                2_000,
                Gen.lists(DOTS, 4, 4),
                parts -> {
                    CausalContext a = CausalContext.of(parts.get(0), parts.get(1));
                    CausalContext b = CausalContext.of(parts.get(2), parts.get(3));
                    // A vector entry also covers counters that were never issued, so only another
                    // vector entry can cover it.
                    boolean coversVector =
                            b.vector().stream()
                                    .allMatch(entry -> covers(a.vector(), List.of(), entry));
                    boolean coversSingles = b.singleDots().stream().allMatch(a::covers);
                    assertThat(a.covers(b)).isEqualTo(coversVector && coversSingles);
                });
    }

    @Test
    void withoutRemovesOnlyCoveredEntries() {
        Property.forAll(
                2_000,
                Gen.lists(DOTS, 4, 4),
                parts -> {
                    CausalContext a = CausalContext.of(parts.get(0), parts.get(1));
                    CausalContext b = CausalContext.of(parts.get(2), parts.get(3));
                    CausalContext difference = a.without(b);
                    CausalContext common = a.commonEntries(b);
                    assertCanonical(difference);
                    assertCanonical(common);
                    assertThat(difference.join(b)).isEqualTo(a.join(b));
                    assertThat(a.without(a)).isEqualTo(CausalContext.EMPTY);
                    assertThat(a.covers(common) && b.covers(common)).isTrue();
                    assertThat(a.without(common).size()).isEqualTo(a.size() - common.size());
                    difference
                            .vector()
                            .forEach(entry ->
                                    assertThat(covers(b.vector(), List.of(), entry)).isFalse());
                });
    }

    @Test
    void singleDotDoesNotCoverGapBelowIt() {
        Actor actor = new Actor(1, 3);
        CausalContext context =
                CausalContext.EMPTY
                        .withAllUpTo(new Dot(actor, 16))
                        .withSingleDot(new Dot(actor, 18));
        assertThat(context.covers(new Dot(actor, 17))).isFalse();
        assertThat(context.greatestCounterOf(1)).isEqualTo(18);
        assertThat(context.greatestCounterOf(2)).isZero();
        assertThat(context.withAllUpTo(new Dot(actor, 18)).singleDots()).isEmpty();
    }

    @Test
    void firstDotOfActorIsStoredInVector() {
        Dot firstDot = new Dot(new Actor(1, 17), 17);
        assertThat(CausalContext.EMPTY.withSingleDot(firstDot))
                .isEqualTo(CausalContext.EMPTY.withAllUpTo(firstDot));
    }

    @Test
    void mergeThrowsWhenOneDotHasTwoValues() {
        Dot dot = new Dot(new Actor(1, 1), 1);
        Dot other = new Dot(new Actor(2, 1), 1);
        Siblings original =
                Siblings.of(
                        CausalContext.EMPTY.withAllUpTo(dot),
                        List.of(new Sibling(dot, 0, Tombstone.TOMBSTONE)));
        Siblings forged =
                Siblings.of(
                        CausalContext.EMPTY.withAllUpTo(dot),
                        List.of(new Sibling(dot, 1, Tombstone.TOMBSTONE)));
        Siblings forgedWithExtraWrite =
                forged.write(CausalContext.EMPTY, new Sibling(other, 0, Tombstone.TOMBSTONE));
        assertThatThrownBy(() -> original.merge(forged)).isInstanceOf(DivergedException.class);
        assertThatThrownBy(() -> original.merge(forgedWithExtraWrite))
                .isInstanceOf(DivergedException.class);
        assertThatThrownBy(() -> forgedWithExtraWrite.merge(original))
                .isInstanceOf(DivergedException.class);
    }

    @Test
    void writeThrowsWhenDotIsReused() {
        Dot dot = new Dot(new Actor(1, 1), 1);
        Sibling sibling = new Sibling(dot, 0, Tombstone.TOMBSTONE);
        Siblings siblings = Siblings.NONE.write(CausalContext.EMPTY, sibling);
        assertThatThrownBy(() -> siblings.write(CausalContext.EMPTY, sibling))
                .isInstanceOf(IllegalStateException.class);
    }
}
