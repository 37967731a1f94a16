package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.storage.merkle.LeafSpan;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Each character represents a Merkle tree leaf: x differs, = is equal, and a space is empty on both
 * replicas.
 */
class DifferingLeavesTest {

    private static DifferingLeaves leaves(String text) {
        DifferingLeaves leaves = new DifferingLeaves(0);
        for (int leaf = 0; leaf < text.length(); leaf++) {
            if (text.charAt(leaf) == 'x') {
                leaves.markDiffering(leaf, leaf + 1);
            } else if (text.charAt(leaf) == '=') {
                leaves.markEqual(leaf, leaf + 1);
            }
        }
        return leaves;
    }

    private static List<String> spans(String text) {
        return leaves(text).spans().stream()
                .map(span -> text.substring(span.first(), span.last() + 1))
                .toList();
    }

    private static long count(String text, char kind) {
        return text.chars().filter(leaf -> leaf == kind).count();
    }

    @Test
    void spanIncludesLongerGapsOfEmptyLeavesThanOfEqualLeaves() {
        assertThat(spans("= x     x =")).containsExactly("x     x");
        assertThat(spans("x==x===x")).containsExactly("x==x", "x");
        assertThat(spans("xx====x")).containsExactly("xx====x");
        assertThat(spans("x" + " ".repeat(17) + "x")).containsExactly("x", "x");
        assertThat(spans("= =")).isEmpty();
    }

    @Test
    void aLongSpanEndsAtTheNextGap() {
        String longSpan = "x".repeat(200);

        assertThat(spans(longSpan + " x")).containsExactly(longSpan, "x");
    }

    @Test
    void spansCoverEveryDifferingLeafOnceWithBoundedGaps() {
        for (long seed = 1; seed <= 500; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            String kinds = "x" + "=".repeat(random.nextInt(8)) + " ".repeat(random.nextInt(30));
            String text =
                    random.ints(200, 0, kinds.length())
                            .mapToObj(kind -> kinds.substring(kind, kind + 1))
                            .collect(Collectors.joining());

            int next = 0;
            for (LeafSpan span : leaves(text).spans()) {
                String listed = text.substring(span.first(), span.last() + 1);
                assertThat(text.substring(next, span.first())).as(text).doesNotContain("x");
                assertThat(listed).as(text).startsWith("x").endsWith("x");
                assertThat(8 * count(listed, '=') + count(listed, ' '))
                        .as(text)
                        .isLessThanOrEqualTo(16 * count(listed, 'x'));
                next = span.last() + 1;
            }
            assertThat(text.substring(next)).as(text).doesNotContain("x");
        }
    }

    @Test
    void intersectionTreatsNewlyDifferingLeavesAsEqual() {
        DifferingLeaves current = leaves("xxxxx=");

        current.intersectWith(leaves("x===xx"));

        assertThat(current.spans()).containsExactly(new LeafSpan(0, 0, 0), new LeafSpan(0, 4, 4));
    }
}
