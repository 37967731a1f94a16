package coterie.storage.merkle;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The Merkle trees of one partition, and which of their leaves are <em>trusted</em>, meaning known
 * to match the stored records.
 *
 * <p>An untrusted leaf includes no records, except while a scan recomputes it. It then includes the
 * records up to the last scanned key. A change to a record that the scan has passed is applied
 * immediately, and the scan picks up any other change later. Leaves can therefore be recomputed in
 * arbitrarily small steps while the store changes.
 *
 * <p>A corrupt record counts as a lost one, so that no comparison overlooks it. If one is found in
 * a trusted leaf, its former contribution is unknown, so the leaf is recomputed. Its key is then
 * remembered, so that finding the record again or replacing it does not invalidate the leaf.
 */
final class PartitionTrees {

    /**
     * A corrupt key beyond this limit is not remembered, so it invalidates its leaf each time it is
     * read.
     */
    static final int MAX_CORRUPT_KEYS = 1_024;

    private static final Comparator<Key> STORAGE_ORDER =
            ((Comparator<Key>) (a, b) -> Long.compareUnsigned(a.hash(), b.hash()))
                    .thenComparing(Comparator.naturalOrder());

    private final TreeShape shape;
    private final PartitionId partition;
    private final BitSet untrustedLeaves = new BitSet();
    private final BitSet changedLeaves = new BitSet();
    private final NavigableSet<Key> corruptKeys = new TreeSet<>(STORAGE_ORDER);
    private @Nullable MerkleTree[] byReplicaCount = {};
    private @Nullable Key lastScannedKey;

    PartitionTrees(TreeShape shape, PartitionId partition, boolean trusted) {
        this.shape = shape;
        this.partition = partition;
        untrustedLeaves.set(0, shape.leafCount(), !trusted);
    }

    TreeShape shape() {
        return shape;
    }

    boolean isTrusted() {
        return untrustedLeaves.isEmpty();
    }

    private int leafOf(Key key) {
        return shape.leafOf(key.hash());
    }

    /** Whether the key's leaf already includes the key's record, if one exists. */
    private boolean isIncluded(Key key) {
        int leaf = leafOf(key);
        return !untrustedLeaves.get(leaf)
                || (lastScannedKey != null
                        && leafOf(lastScannedKey) == leaf
                        && STORAGE_ORDER.compare(key, lastScannedKey) <= 0);
    }

    private void add(int leaf, TreeContribution contribution, boolean subtract) {
        if (contribution.replicaCount() >= byReplicaCount.length) {
            byReplicaCount = Arrays.copyOf(byReplicaCount, contribution.replicaCount() + 1);
        }
        MerkleTree tree = byReplicaCount[contribution.replicaCount()];
        if (tree == null) {
            tree = new MerkleTree(shape);
            byReplicaCount[contribution.replicaCount()] = tree;
        }
        VersionDigest digest = contribution.digest();
        tree.add(leaf, subtract ? VersionDigest.NONE.minus(digest) : digest);
    }

    void apply(RecordChange change) {
        Key key = change.key();
        int leaf = leafOf(key);
        changedLeaves.set(leaf);
        boolean wasKnownCorrupt = corruptKeys.remove(key);
        if (change.wasCorrupt() && !wasKnownCorrupt && isIncluded(key)) {
            invalidate(leaf, leaf);
        }
        if (!isIncluded(key)) {
            return;
        }
        TreeContribution before =
                wasKnownCorrupt ? TreeContribution.ofCorrupt(key) : change.before();
        TreeContribution after = change.after();
        if (before != null && after != null && before.replicaCount() == after.replicaCount()) {
            // Subtracting first would free the nodes of a sparse tree, only to allocate them again.
            add(
                    leaf,
                    new TreeContribution(
                            after.replicaCount(), after.digest().minus(before.digest())),
                    false);
            return;
        }
        if (before != null) {
            add(leaf, before, true);
        }
        if (after != null) {
            add(leaf, after, false);
        }
    }

    void invalidate(int firstLeaf, int lastLeaf) {
        untrustedLeaves.set(firstLeaf, lastLeaf + 1);
        changedLeaves.set(firstLeaf, lastLeaf + 1);
        for (MerkleTree tree : byReplicaCount) {
            for (int leaf = firstLeaf; tree != null && leaf <= lastLeaf; leaf++) {
                tree.clear(leaf);
            }
        }
        if (lastScannedKey != null
                && leafOf(lastScannedKey) >= firstLeaf
                && leafOf(lastScannedKey) <= lastLeaf) {
            lastScannedKey = null;
        }
        corruptKeys.removeIf(key -> leafOf(key) >= firstLeaf && leafOf(key) <= lastLeaf);
    }

    void onCorruptRecord(Key key) {
        if (isIncluded(key) && !corruptKeys.contains(key)) {
            invalidate(leafOf(key), leafOf(key));
        }
    }

    int untrustedLeafCount(int firstLeaf, int lastLeaf) {
        return untrustedLeaves.get(firstLeaf, lastLeaf + 1).cardinality();
    }

    /** Returns the next untrusted leaves to scan, or null if the entire range is trusted. */
    @Nullable RehashRange nextUntrustedRange(int firstLeaf, int lastLeaf) {
        int first = untrustedLeaves.nextSetBit(firstLeaf);
        if (first < 0 || first > lastLeaf) {
            return null;
        }
        Key after = lastScannedKey;
        if (after != null && leafOf(after) != first) {
            invalidate(leafOf(after), leafOf(after));
            after = null;
        }
        int last = Math.min(lastLeaf, untrustedLeaves.nextClearBit(first) - 1);
        return new RehashRange(
                first,
                last,
                shape.range(partition, new LeafSpan(shape.splits(), first, last)),
                after);
    }

    /**
     * Adds the next record of a scan, after all earlier records of the range.
     *
     * @param contribution null if the record is corrupt
     */
    void addScannedRecord(RehashRange range, Key key, @Nullable TreeContribution contribution) {
        int leaf = leafOf(key);
        if (lastScannedKey != null && STORAGE_ORDER.compare(key, lastScannedKey) <= 0) {
            throw new IllegalStateException(
                    key + " was scanned out of order, after " + lastScannedKey);
        }
        untrustedLeaves.clear(range.firstLeaf(), leaf);
        changedLeaves.set(range.firstLeaf(), leaf);
        lastScannedKey = key;
        add(leaf, contribution == null ? TreeContribution.ofCorrupt(key) : contribution, false);
        if (contribution == null && corruptKeys.size() < MAX_CORRUPT_KEYS) {
            corruptKeys.add(key);
        }
    }

    void skipSegment(Key end, SegmentSum sum) {
        sum.parts().forEach(part -> add(leafOf(end), part, false));
        lastScannedKey = end;
    }

    /** Marks the range's leaves as trusted, after all its records were scanned. */
    void finishRange(RehashRange range) {
        untrustedLeaves.clear(range.firstLeaf(), range.lastLeaf() + 1);
        changedLeaves.set(range.firstLeaf(), range.lastLeaf() + 1);
        lastScannedKey = null;
    }

    VersionDigest digest(int minReplicaCount, int level, int index) {
        VersionDigest sum = VersionDigest.NONE;
        for (int replicaCount = minReplicaCount;
                replicaCount < byReplicaCount.length;
                replicaCount++) {
            MerkleTree tree = byReplicaCount[replicaCount];
            if (tree != null) {
                sum = sum.plus(tree.digest(level, index));
            }
        }
        return sum;
    }

    private BitSet leavesToRecompute() {
        BitSet leaves = (BitSet) untrustedLeaves.clone();
        corruptKeys.forEach(key -> leaves.set(leafOf(key)));
        return leaves;
    }

    void clearChanges() {
        changedLeaves.clear();
    }

    TreeChanges.Leaves changes() {
        BitSet untrusted = leavesToRecompute();
        untrusted.and(changedLeaves);
        PackedDigests digests = new PackedDigests();
        for (int replicaCount = 1; replicaCount < byReplicaCount.length; replicaCount++) {
            MerkleTree tree = byReplicaCount[replicaCount];
            for (int leaf = changedLeaves.nextSetBit(0);
                    tree != null && leaf >= 0;
                    leaf = changedLeaves.nextSetBit(leaf + 1)) {
                VersionDigest digest = tree.digest(shape.depth(), leaf);
                if (!digest.isNone() && !untrusted.get(leaf)) {
                    digests.append(replicaCount, leaf, digest.high(), digest.low());
                }
            }
        }
        return new TreeChanges.Leaves(
                partition,
                (BitSet) changedLeaves.clone(),
                new TreeSnapshot(shape.leafCount(), untrusted, digests));
    }

    TreeSnapshot snapshot() {
        BitSet leavesToRecompute = leavesToRecompute();
        PackedDigests digests = new PackedDigests();
        for (int replicaCount = 1; replicaCount < byReplicaCount.length; replicaCount++) {
            MerkleTree tree = byReplicaCount[replicaCount];
            if (tree != null) {
                tree.copyLeaves(replicaCount, leavesToRecompute, digests);
            }
        }
        return new TreeSnapshot(shape.leafCount(), leavesToRecompute, digests);
    }

    void restore(TreeChanges.Leaves leaves) {
        leaves.changed().stream().forEach(leaf -> invalidate(leaf, leaf));
        untrustedLeaves.andNot(leaves.changed());
        restore(leaves.snapshot());
    }

    /**
     * Adds a snapshot's leaves to these trees. Those leaves must be empty and trusted beforehand,
     * because the saved digests are added to the current ones.
     */
    void restore(TreeSnapshot snapshot) {
        untrustedLeaves.or(snapshot.untrustedLeaves());
        for (TreeSnapshot.LeafDigest leaf : snapshot.digests()) {
            add(leaf.leaf(), new TreeContribution(leaf.replicaCount(), leaf.digest()), false);
        }
    }
}
