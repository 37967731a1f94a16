package coterie.storage.merkle;

/**
 * Adjacent leaves of a Merkle tree.
 *
 * @param splits the {@link TreeShape#splits} of the tree in which the leaves are numbered
 * @param last the last leaf, inclusive
 */
public record LeafSpan(int splits, int first, int last) {

    /**
     * @throws IllegalArgumentException if no tree has these leaves
     */
    public LeafSpan {
        if (splits < 0
                || splits > TreeShape.MAX_SPLITS
                || first < 0
                || first > last
                || last >= TreeShape.MAX_BASE_LEAVES << (TreeShape.SPLIT_BITS * splits)) {
            throw new IllegalArgumentException(
                    "invalid leaf range " + first + " to " + last + " after " + splits + " splits");
        }
    }

    /** The leaves that cover the same hash range in a tree of another depth. */
    public LeafSpan withSplits(int newSplits) {
        int bits = TreeShape.SPLIT_BITS * Math.abs(newSplits - splits);
        return newSplits < splits
                ? new LeafSpan(newSplits, first >> bits, last >> bits)
                : new LeafSpan(newSplits, first << bits, ((last + 1) << bits) - 1);
    }
}
