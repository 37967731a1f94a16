package coterie.storage.merkle;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The Merkle trees of one shard: one per partition and replica count, created for its first record.
 * A query covers the records with <em>at least</em> a given replica count, so its result is the sum
 * of several trees. A leaf is <em>trusted</em> if its digest is known to match the stored records.
 *
 * <p>The replicas at positions i and j of a preference list, counted from 0, share the records
 * whose replica count exceeds max(i, j).
 *
 * <p>Not thread-safe.
 */
public final class MerkleForest {

    private final TreeShape shape;
    private final boolean initiallyTrusted;
    private final @Nullable PartitionTrees[] partitions;
    private final BitSet changedPartitions = new BitSet();

    /**
     * Creates empty trees.
     *
     * @param initiallyTrusted true if the shard has no records; otherwise every leaf must be
     *     computed first
     */
    public MerkleForest(TreeShape shape, boolean initiallyTrusted) {
        this.shape = shape;
        this.initiallyTrusted = initiallyTrusted;
        this.partitions = new PartitionTrees[shape.partitioner().partitions()];
    }

    /** The current shape of a partition's trees, which determines how their leaves are numbered. */
    public TreeShape shape(PartitionId partition) {
        return treesOf(partition).shape();
    }

    /** Replaces a partition's trees with untrusted ones of another shape. */
    public void reshape(PartitionId partition, TreeShape newShape) {
        partitions[partition.value()] = new PartitionTrees(newShape, partition, false);
        invalidate(partition, 0, newShape.leafCount() - 1); // marks the leaves as changed
    }

    private PartitionTrees treesOf(PartitionId partition) {
        PartitionTrees trees = partitions[partition.value()];
        if (trees == null) {
            trees = new PartitionTrees(shape, partition, initiallyTrusted);
            partitions[partition.value()] = trees;
        }
        return trees;
    }

    private PartitionTrees treesForUpdate(PartitionId partition) {
        changedPartitions.set(partition.value());
        return treesOf(partition);
    }

    /** The leaves that may have changed since {@link #clearChanges}. */
    public List<TreeChanges.Leaves> changes() {
        return changedPartitions.stream()
                .mapToObj(number -> treesOf(PartitionId.of(number)).changes())
                .toList();
    }

    public void clearChanges() {
        changedPartitions.stream()
                .forEach(number -> treesOf(PartitionId.of(number)).clearChanges());
        changedPartitions.clear();
    }

    /** Whether every leaf of the partition matches the stored records. */
    public boolean isTrusted(PartitionId partition) {
        PartitionTrees trees = partitions[partition.value()];
        return trees == null ? initiallyTrusted : trees.isTrusted();
    }

    /**
     * The digest of a partition's records with at least this replica count, or null if it is not
     * trusted.
     */
    public @Nullable VersionDigest rootDigest(PartitionId partition, int minReplicaCount) {
        PartitionTrees trees = partitions[partition.value()];
        if (!isTrusted(partition)) {
            return null;
        }
        return trees == null ? VersionDigest.NONE : trees.digest(minReplicaCount, 0, 0);
    }

    /** Applies a committed change to a record. */
    public void apply(RecordChange change) {
        treesForUpdate(change.partition()).apply(change);
    }

    /**
     * Handles a record that failed its checksum, whose leaf may no longer match the stored records.
     */
    public void onCorruptRecord(PartitionId partition, Key key) {
        treesForUpdate(partition).onCorruptRecord(key);
    }

    /** Clears a range of leaves, and marks them as untrusted. */
    public void invalidate(PartitionId partition, int firstLeaf, int lastLeaf) {
        treesForUpdate(partition).invalidate(firstLeaf, lastLeaf);
    }

    public void invalidateAll() {
        for (PartitionId partition : shape.partitioner().all()) {
            treesForUpdate(partition).invalidate(0, shape(partition).leafCount() - 1);
        }
    }

    public int untrustedLeafCount(PartitionId partition, int firstLeaf, int lastLeaf) {
        return treesOf(partition).untrustedLeafCount(firstLeaf, lastLeaf);
    }

    /**
     * Returns the next untrusted leaves to scan within a range, or null if all are trusted. The
     * caller must pass every record that it reads to {@link #addScannedRecord} before calling any
     * other method.
     */
    public @Nullable RehashRange nextUntrustedRange(
            PartitionId partition, int firstLeaf, int lastLeaf) {
        return treesOf(partition).nextUntrustedRange(firstLeaf, lastLeaf);
    }

    /**
     * Adds the next record of a scan. Records must arrive in storage order (hash, then bucket and
     * key).
     *
     * @param contribution null if the record failed its checksum
     */
    public void addScannedRecord(
            PartitionId partition,
            RehashRange range,
            Key key,
            @Nullable TreeContribution contribution) {
        treesForUpdate(partition).addScannedRecord(range, key, contribution);
    }

    /** Adds the segment that starts after the last scanned record, in place of its records. */
    public void skipSegment(PartitionId partition, Key end, SegmentSum sum) {
        treesForUpdate(partition).skipSegment(end, sum);
    }

    /** Marks the range's leaves as trusted, after all its records were scanned. */
    public void finishRange(PartitionId partition, RehashRange range) {
        treesForUpdate(partition).finishRange(range);
    }

    /**
     * Returns the digests of a tree node and its children. A node deeper than this tree's leaves is
     * reported as untrusted.
     *
     * @param commit the number of the last commit
     * @throws IllegalArgumentException if no tree can have the node
     */
    public TreeView view(TreeQuery query, long commit) {
        if (!shape.isValidAtSomeDepth(query.level(), query.index())) {
            throw new IllegalArgumentException("tree node is out of range: " + query);
        }
        PartitionTrees trees = treesOf(query.partition());
        TreeShape currentShape = trees.shape();
        if (query.level() > currentShape.depth()) {
            return new TreeView(
                    commit,
                    false,
                    VersionDigest.NONE,
                    List.of(),
                    currentShape.splits(),
                    false,
                    false);
        }
        int fanOut = currentShape.fanOut(query.level());
        List<VersionDigest> children = new ArrayList<>(fanOut);
        int firstChild = query.index() * fanOut;
        for (int i = 0; i < fanOut; i++) {
            children.add(trees.digest(query.minReplicaCount(), query.level() + 1, firstChild + i));
        }
        VersionDigest sum = trees.digest(query.minReplicaCount(), query.level(), query.index());
        return new TreeView(
                commit, trees.isTrusted(), sum, children, currentShape.splits(), false, false);
    }

    /** Returns a snapshot of the partition's trees for saving. */
    public TreeSnapshot snapshot(PartitionId partition) {
        return treesOf(partition).snapshot();
    }

    /** Replaces the partition's trees with a saved snapshot. */
    public void restore(PartitionId partition, TreeSnapshot snapshot) {
        TreeShape savedShape = shape.withMinLeaves(snapshot.leafCount());
        if (snapshot.leafCount() != savedShape.leafCount()) {
            throw new IllegalArgumentException(
                    "invalid Merkle tree size: " + snapshot.leafCount() + " leaves");
        }
        PartitionTrees trees = new PartitionTrees(savedShape, partition, true);
        trees.restore(snapshot);
        partitions[partition.value()] = trees;
    }

    /** Replaces some leaves with saved ones, whose tree must have a valid size. */
    public void restore(TreeChanges.Leaves leaves) {
        TreeShape savedShape = shape.withMinLeaves(leaves.snapshot().leafCount());
        if (!savedShape.equals(shape(leaves.partition()))) {
            reshape(leaves.partition(), savedShape);
        }
        treesForUpdate(leaves.partition()).restore(leaves);
    }
}
