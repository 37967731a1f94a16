package coterie.storage.version;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests which sibling a last-write-wins read returns. */
class SiblingsLastWriteWinsTest {

    private static final int EXAMPLES = 1_000;

    /** The reference definition of the order. */
    private static final Comparator<Sibling> BY_TIME_THEN_DOT =
            Comparator.comparingLong(Sibling::writtenAtMillis).thenComparing(Sibling::dot);

    /** Creates a few replicas with one concurrent write each. Timestamps often collide. */
    private static List<Siblings> replicas(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        List<Siblings> replicas = new ArrayList<>();
        for (int i = random.nextInt(1, 8); i > 0; i--) {
            Dot dot = new Dot(new Actor(random.nextLong(), 1), random.nextInt(1, 4));
            Value value =
                    random.nextInt(3) == 0
                            ? Tombstone.TOMBSTONE
                            : new Content("t", new byte[] {(byte) i});
            Sibling written = new Sibling(dot, random.nextLong(-2, 3), value);
            replicas.add(Siblings.NONE.write(CausalContext.EMPTY, written));
        }
        return replicas;
    }

    private static Siblings merged(List<Siblings> replicas) {
        return replicas.stream().reduce(Siblings.NONE, Siblings::merge);
    }

    @Test
    void winnerIsGreatestByTimeThenByDot() {
        Property.forAll(
                EXAMPLES,
                Gen.longs(),
                seed -> {
                    Siblings siblings = merged(replicas(seed));
                    assertThat(siblings.lastWritten())
                            .isEqualTo(
                                    siblings.values().stream().max(BY_TIME_THEN_DOT).orElseThrow());
                });
    }

    @Test
    void winnerIsIndependentOfMergeOrder() {
        Property.forAll(
                EXAMPLES,
                Gen.longs(),
                seed -> {
                    List<Siblings> replicas = replicas(seed);
                    Siblings expected = merged(replicas);
                    Collections.shuffle(replicas, new Random(seed));
                    replicas.addAll(replicas.subList(0, replicas.size() / 2));
                    assertThat(merged(replicas).lastWritten()).isEqualTo(expected.lastWritten());
                    assertThat(merged(replicas).onlyLastWritten())
                            .isEqualTo(expected.onlyLastWritten());
                });
    }

    /** This property lets a reader pick a winner now, and merge further replicas later. */
    @Test
    void theWinnerOfTwoReplicasIsTheLaterOfTheirWinners() {
        Property.forAll(
                EXAMPLES,
                Gen.longs(),
                seed -> {
                    Siblings first = merged(replicas(seed));
                    Siblings second = merged(replicas(~seed));
                    List<Sibling> winners = new ArrayList<>();
                    winners.add(first.lastWritten());
                    winners.add(second.lastWritten());
                    assertThat(first.merge(second).lastWritten())
                            .isEqualTo(second.merge(first).lastWritten())
                            .isEqualTo(Collections.max(winners, BY_TIME_THEN_DOT));
                });
    }

    @Test
    void winnerIsReturnedWithFullContext() {
        Property.forAll(
                EXAMPLES,
                Gen.longs(),
                seed -> {
                    Siblings siblings = merged(replicas(seed));
                    Siblings visible = siblings.onlyLastWritten();
                    assertThat(visible.context()).isEqualTo(siblings.context());
                    assertThat(visible.values()).containsExactly(siblings.lastWritten());
                });
    }

    @Test
    void emptySiblingsHaveNoWinner() {
        assertThat(Siblings.NONE.lastWritten()).isNull();
        assertThat(Siblings.NONE.onlyLastWritten()).isSameAs(Siblings.NONE);
    }
}
