package coterie.storage.merkle;

/**
 * Adjacent leaves of a Merkle tree.
 *
 * @param splits the {@link TreeShape#splits} of the tree in which they are numbered
 * @param last inclusive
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
                    "leaves from " + first + " to " + last + " after " + splits + " splits");
        }
    }

    /** The leaves that cover these in a tree of another depth. */
    public LeafSpan withSplits(int newSplits) {
        int bits = TreeShape.SPLIT_BITS * Math.abs(newSplits - splits);
        return newSplits < splits
                ? new LeafSpan(newSplits, first >> bits, last >> bits)
                : new LeafSpan(newSplits, first << bits, ((last + 1) << bits) - 1);
    }

    /** The same hashes as base leaves if possible, because version 0.2.0 knows no others. */
    public LeafSpan withoutSplitsIfPossible() {
        LeafSpan base = withSplits(0);
        return base.withSplits(splits).equals(this) ? base : this;
    }
}
