package coterie.storage.merkle;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The Merkle trees of one shard: one per partition and number of copies, created for its first
 * record. A query covers the records with <em>at least</em> a given number of copies, so its result
 * is the sum of several trees.
 *
 * <p>The replicas at positions i and j of a preference list, counted from 0, share the records with
 * more than max(i, j) copies.
 *
 * <p>Not thread-safe.
 */
public final class MerkleForest {

    private final TreeShape shape;
    private final boolean initiallyTrusted;
    private final @Nullable PartitionTrees[] partitions;
    private final BitSet changedPartitions = new BitSet();

    /**
     * The trees of no records.
     *
     * @param initiallyTrusted whether there are none; where it is false every leaf is to be
     *     computed first
     */
    public MerkleForest(TreeShape shape, boolean initiallyTrusted) {
        this.shape = shape;
        this.initiallyTrusted = initiallyTrusted;
        this.partitions = new PartitionTrees[shape.partitioner().partitions()];
    }

    /** The current shape of a partition's trees, in which their leaves are numbered. */
    public TreeShape shape(PartitionId partition) {
        return treesOf(partition).shape();
    }

    /** Replaces a partition's trees with untrusted ones of another shape. */
    public void reshape(PartitionId partition, TreeShape newShape) {
        partitions[partition.value()] = new PartitionTrees(newShape, partition, false);
        changedPartitions.set(partition.value());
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

    /** The partitions whose trees may have changed since the last call. */
    public List<PartitionId> takeChangedPartitions() {
        List<PartitionId> result = changedPartitions.stream().mapToObj(PartitionId::of).toList();
        changedPartitions.clear();
        return result;
    }

    /** Whether every leaf of the partition is that of the stored records. */
    public boolean isTrusted(PartitionId partition) {
        PartitionTrees trees = partitions[partition.value()];
        return trees == null ? initiallyTrusted : trees.isTrusted();
    }

    /** A record was changed by a commit. */
    public void apply(RecordChange change) {
        treesForUpdate(change.partition()).apply(change);
    }

    /** A record failed its checksum: its leaf can be that of the stored records no more. */
    public void onCorruptRecord(PartitionId partition, Key key) {
        treesForUpdate(partition).onCorruptRecord(key);
    }

    /** Forgets what all of a range of leaves counted. */
    public void invalidate(PartitionId partition, int firstLeaf, int lastLeaf) {
        treesForUpdate(partition).invalidate(firstLeaf, lastLeaf);
    }

    /** Forgets all, for everything must be computed again. */
    public void invalidateAll() {
        for (PartitionId partition : shape.partitioner().all()) {
            treesForUpdate(partition).invalidate(0, shape(partition).leafCount() - 1);
        }
    }

    /** How many leaves of a range are not trusted. */
    public int untrustedLeafCount(PartitionId partition, int firstLeaf, int lastLeaf) {
        return treesOf(partition).untrustedLeafCount(firstLeaf, lastLeaf);
    }

    /**
     * What is to be read next for the leaves of a range, or null if all are trusted. No other
     * method is called before each record that was read went through {@link #addScannedRecord}.
     */
    public @Nullable RehashRange nextUntrustedRange(
            PartitionId partition, int firstLeaf, int lastLeaf) {
        return treesOf(partition).nextUntrustedRange(firstLeaf, lastLeaf);
    }

    /**
     * The next record of a stretch, in the order of the stored ones (hash, then bucket and key).
     *
     * @param contribution what it counts for, or null if it failed its checksum
     */
    public void addScannedRecord(
            PartitionId partition,
            RehashRange range,
            Key key,
            @Nullable TreeContribution contribution) {
        treesForUpdate(partition).addScannedRecord(range, key, contribution);
    }

    /** The stretch has no more records: its leaves are trusted. */
    public void finishRange(PartitionId partition, RehashRange range) {
        treesForUpdate(partition).finishRange(range);
    }

    /**
     * A node with its children. A node below the leaves is not trusted.
     *
     * @param commit the number of the last commit
     * @throws IllegalArgumentException if there is no such node
     */
    public TreeView view(TreeQuery query, long commit) {
        if (!shape.isValidAtSomeDepth(query.level(), query.index())) {
            throw new IllegalArgumentException("no node " + query);
        }
        PartitionTrees trees = treesOf(query.partition());
        TreeShape currentShape = trees.shape();
        if (query.level() > currentShape.depth()) {
            return new TreeView(
                    commit, false, VersionDigest.NONE, List.of(), currentShape.splits(), false);
        }
        int fanOut = currentShape.fanOut(query.level());
        List<VersionDigest> children = new ArrayList<>(fanOut);
        int firstChild = query.index() * fanOut;
        for (int i = 0; i < fanOut; i++) {
            children.add(trees.digest(query.minReplicaCount(), query.level() + 1, firstChild + i));
        }
        VersionDigest sum = trees.digest(query.minReplicaCount(), query.level(), query.index());
        return new TreeView(commit, trees.isTrusted(), sum, children, currentShape.splits(), false);
    }

    /** The partition's trees, to be saved. */
    public TreeSnapshot snapshot(PartitionId partition) {
        return treesOf(partition).snapshot();
    }

    /** The partition's trees as they were saved. */
    public void restore(PartitionId partition, TreeSnapshot snapshot) {
        TreeShape savedShape = shape.withMinLeaves(snapshot.leafCount());
        if (snapshot.leafCount() != savedShape.leafCount()) {
            throw new IllegalArgumentException("trees of " + snapshot.leafCount() + " leaves");
        }
        PartitionTrees trees = new PartitionTrees(savedShape, partition, true);
        trees.restore(snapshot);
        partitions[partition.value()] = trees;
    }
}
