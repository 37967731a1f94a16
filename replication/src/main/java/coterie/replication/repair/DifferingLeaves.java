package coterie.replication.repair;

import coterie.storage.merkle.LeafSpan;
import coterie.storage.merkle.TreeShape;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * The leaves in which two Merkle trees differ, grouped into ranges for listing their keys.
 *
 * <p>A listing costs two messages and a scan on each side, as much as many listed records. A range
 * therefore spans a few equal leaves for each differing one.
 */
final class DifferingLeaves {

    /**
     * So many empty leaves may be listed for each that differs. They are not free: a scan reads the
     * records of fewer copies as well, which these trees leave out.
     */
    private static final int GAP_ALLOWANCE_PER_LEAF = 16;

    /** An equal leaf with records counts as so many empty ones. */
    private static final int NON_EMPTY_LEAF_COST = 8;

    /** A run that is so long goes over no more gaps, since runs are looked at side by side. */
    private static final int LONG_SPAN_LEAVES =
            TreeShape.MAX_BASE_LEAVES / RepairSession.MAX_CONCURRENT_SEARCHES;

    private final BitSet differing = new BitSet();
    private final BitSet equal = new BitSet();

    private final int splitCount;

    /**
     * @param splitCount of the tree in which the leaves are numbered
     */
    DifferingLeaves(int splitCount) {
        this.splitCount = splitCount;
    }

    /** The leaves from the first to before the end may differ. */
    void markDiffering(int first, int end) {
        differing.set(first, end);
    }

    /** The leaves from the first to before the end are equal, and may hold records. */
    void markEqual(int first, int end) {
        equal.set(first, end);
    }

    boolean isEmpty() {
        return differing.isEmpty();
    }

    /** Whether more differ than are equal and may hold records. */
    boolean isMostlyDifferent() {
        return differing.cardinality() > equal.cardinality();
    }

    /** Keeps those that differed in an earlier comparison, too. */
    void intersectWith(DifferingLeaves earlier) {
        equal.or(differing);
        differing.and(splitCount == earlier.splitCount ? earlier.differing : new BitSet());
        equal.andNot(differing);
    }

    /** All that differ, in order. The first and the last leaf of each run differ. */
    List<LeafSpan> spans() {
        List<LeafSpan> spans = new ArrayList<>();
        for (int first = differing.nextSetBit(0); first >= 0; ) {
            LeafSpan span = new LeafSpan(splitCount, first, lastLeafOfSpan(first));
            spans.add(span.withoutSplitsIfPossible());
            first = differing.nextSetBit(span.last() + 1);
        }
        return spans;
    }

    private int lastLeafOfSpan(int first) {
        int last = first;
        int gapAllowance = 0;
        for (int leaf = first; leaf < differing.length() && gapAllowance >= 0; leaf++) {
            if (differing.get(leaf)) {
                last = leaf;
                gapAllowance += GAP_ALLOWANCE_PER_LEAF;
            } else if (leaf - first >= LONG_SPAN_LEAVES) {
                break;
            } else {
                gapAllowance -= equal.get(leaf) ? NON_EMPTY_LEAF_COST : 1;
            }
        }
        return last;
    }
}
