package coterie.replication.repair;

import coterie.storage.merkle.LeafSpan;
import coterie.storage.merkle.TreeShape;
import coterie.storage.merkle.VersionDigest;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The leaves in which two Merkle trees differ, grouped into spans of consecutive leaves for listing
 * their keys.
 *
 * <p>Each listing has a high fixed cost: two messages and a scan on each side. A span may therefore
 * include gaps of a few equal leaves for each differing one.
 */
final class DifferingLeaves {

    /**
     * How many empty leaves a span may include for each differing leaf. Empty leaves are not free,
     * because a scan also reads the records with a smaller N, which these trees omit.
     */
    private static final int GAP_ALLOWANCE_PER_LEAF = 16;

    /** The cost of including an equal leaf that holds records, in empty leaves. */
    private static final int NON_EMPTY_LEAF_COST = 8;

    /**
     * A span of this length ends at its next gap, because separate spans are compared concurrently.
     */
    private static final int LONG_SPAN_LEAVES =
            TreeShape.MAX_BASE_LEAVES / RepairSession.MAX_CONCURRENT_SEARCHES;

    /**
     * The limit on recorded differences. Leaves beyond it are left for a later session to rehash.
     */
    private static final int MAX_DIFFERENCES = TreeShape.MAX_BASE_LEAVES;

    private final BitSet differing = new BitSet();
    private final BitSet equal = new BitSet();

    private final int splitCount;
    private final boolean hasSegments;
    private final Set<Difference> differences = new HashSet<>();

    /** The local digest of the leaves in [first, end), minus the peer's. */
    private record Difference(int first, int end, VersionDigest digest) {}

    /**
     * @param splitCount how many times the tree's leaves have been split, which determines their
     *     numbering
     */
    DifferingLeaves(int splitCount) {
        this(splitCount, false);
    }

    DifferingLeaves(int splitCount, boolean hasSegments) {
        this.splitCount = splitCount;
        this.hasSegments = hasSegments;
    }

    /** Whether a leaf may hold a large collection. */
    boolean hasSegments() {
        return hasSegments;
    }

    /** Marks the leaves in [first, end) as possibly different. */
    void markDiffering(int first, int end) {
        differing.set(first, end);
    }

    /** Also records by how much the digests differ, for {@link #intersectWith}. */
    void markDiffering(int first, int end, VersionDigest difference) {
        markDiffering(first, end);
        if (hasSegments && differences.size() < MAX_DIFFERENCES) {
            differences.add(new Difference(first, end, difference));
        }
    }

    /** Marks the leaves in [first, end) as equal and possibly non-empty. */
    void markEqual(int first, int end) {
        equal.set(first, end);
    }

    boolean isEmpty() {
        return differing.isEmpty();
    }

    /** Whether the differing leaves outnumber the equal, non-empty ones. */
    boolean isMostlyDifferent() {
        return differing.cardinality() > equal.cardinality();
    }

    /**
     * Keeps only the leaves that also differed in an earlier comparison. The leaf of a busy
     * collection always differs because of writes in flight, so with collections the difference
     * must also be the same.
     */
    void intersectWith(DifferingLeaves earlier) {
        equal.or(differing);
        if (hasSegments) {
            differences.retainAll(earlier.differences);
            differing.clear();
            differences.forEach(same -> differing.set(same.first(), same.end()));
        }
        differing.and(splitCount == earlier.splitCount ? earlier.differing : new BitSet());
        equal.andNot(differing);
    }

    /**
     * Returns ordered spans that cover all differing leaves. Each span starts and ends with a
     * differing leaf.
     */
    List<LeafSpan> spans() {
        List<LeafSpan> spans = new ArrayList<>();
        for (int first = differing.nextSetBit(0); first >= 0; ) {
            LeafSpan span = new LeafSpan(splitCount, first, lastLeafOfSpan(first));
            spans.add(span);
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
