package coterie.storage.core.tables;

import coterie.ring.HashRange;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.merkle.CollectionSegments;
import coterie.storage.merkle.LeafSpan;
import coterie.storage.merkle.MerkleForest;
import coterie.storage.merkle.RecordChange;
import coterie.storage.merkle.Rehash;
import coterie.storage.merkle.RehashRange;
import coterie.storage.merkle.TreeChanges;
import coterie.storage.merkle.TreeContribution;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeShape;
import coterie.storage.merkle.TreeSnapshot;
import coterie.storage.merkle.TreeView;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.Page;
import coterie.storage.scan.Scan;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Keeps Merkle trees consistent with a shard's records, or with its registers. It is called after
 * each commit with every row that changed. Hints are not in any tree.
 *
 * <p>Not thread-safe.
 */
public final class TreeUpdater {

    /** The estimated size of a record, excluding its values. */
    private static final long OVERHEAD_BYTES = 128;

    private final Partitioner partitioner;
    private final MerkleForest forest;
    private final CollectionSegments segments;

    /**
     * @param empty whether the shard has no records, in which case the trees are trusted from the
     *     start
     */
    public TreeUpdater(Partitioner partitioner, boolean empty) {
        this.partitioner = partitioner;
        this.forest = new MerkleForest(new TreeShape(partitioner), empty);
        this.segments = new CollectionSegments(empty);
    }

    /**
     * Returns the record's contribution to the trees, or null if the record is missing or corrupt.
     */
    public static @Nullable TreeContribution contributionOf(Key key, RecordLookup current) {
        return switch (current) {
            case RecordLookup.Found found -> contributionOf(key, found.record());
            case RecordLookup.Missing _, RecordLookup.Corrupt _ -> null;
        };
    }

    private static TreeContribution contributionOf(Key key, StoredRecord record) {
        return TreeContribution.of(key, record.siblings(), record.replicaCount());
    }

    /**
     * Updates the trees after a commit.
     *
     * @param before the old record's {@linkplain #contributionOf contribution}
     * @param wasCorrupt whether the old record failed its checksum
     * @param after the new record, or null if it was removed
     */
    public void onRecordChanged(
            Key key,
            @Nullable TreeContribution before,
            boolean wasCorrupt,
            @Nullable StoredRecord after) {
        replaceContribution(
                key, before, wasCorrupt, after == null ? null : contributionOf(key, after));
    }

    public void replaceContribution(
            Key key,
            @Nullable TreeContribution before,
            boolean wasCorrupt,
            @Nullable TreeContribution after) {
        apply(new RecordChange(partitioner.of(key), key, before, after, wasCorrupt));
    }

    public void apply(RecordChange change) {
        forest.apply(change);
        segments.apply(change);
    }

    /** Called when a read finds a record that fails its checksum. */
    public void onCorruptRecord(Key key) {
        forest.onCorruptRecord(partitioner.of(key), key);
        segments.onCorruptRecord(key);
    }

    /**
     * Marks all trees as untrusted, because there were too many corrupt records to track
     * individually.
     */
    public void markAllUntrusted() {
        forest.invalidateAll();
        segments.invalidate(new HashRange(0, -1L));
    }

    /**
     * Returns a tree node.
     *
     * @param commit the number of the last commit
     * @throws IllegalArgumentException if there is no such node
     */
    public TreeView view(TreeQuery query, long commit) {
        TreeView view = forest.view(query, commit);
        return query.level() == 0 && segments.hasBoundaries(partitioner.range(query.partition()))
                ? view.withSegments()
                : view;
    }

    /**
     * Runs one bounded step of recomputing leaves.
     *
     * @param pageReader reads a page of committed records
     */
    public Rehash.StepResult rehash(
            Rehash rehash, Function<Scan, Page<DigestedRow, Key>> pageReader) {
        PartitionId partition = rehash.partition();
        LeafSpan leaves = rehash.leaves().withSplits(shape(partition).splits());
        int first = leaves.first();
        int last = leaves.last();
        if (rehash.fromScratch()) {
            forest.invalidate(partition, first, last);
            segments.invalidate(shape(partition).range(partition, leaves));
        }
        int records = 0;
        long bytes = 0;
        // Each range costs a seek, so it counts as one record against the limit.
        for (int workDone = 0;
                workDone < rehash.maxRecords() && bytes < rehash.maxBytes();
                workDone++) {
            RehashRange leafRange = forest.nextUntrustedRange(partition, first, last);
            if (leafRange == null) {
                break;
            }
            if (skipSegmentAfter(partition, leafRange.after())) {
                continue;
            }
            Page<DigestedRow, Key> page =
                    pageReader.apply(
                            new Scan(
                                    partition,
                                    leafRange.hashRange(),
                                    leafRange.after(),
                                    rehash.maxRecords() - workDone,
                                    rehash.maxBytes() - bytes));
            boolean hasSkipped = false;
            for (DigestedRow entry : page.entries()) {
                Key key = entry.key();
                forest.addScannedRecord(partition, leafRange, key, entry.contribution());
                bytes += OVERHEAD_BYTES + entry.bytes();
                hasSkipped = skipSegmentAfter(partition, key);
                if (hasSkipped) {
                    break;
                }
            }
            records += page.entries().size();
            workDone += page.entries().size();
            if (page.resumeAfter() == null && !hasSkipped) {
                forest.finishRange(partition, leafRange);
            }
        }
        return new Rehash.StepResult(
                records, bytes, forest.untrustedLeafCount(partition, first, last));
    }

    /**
     * If a collection's segment with a known sum follows the last scanned key, adds that sum
     * instead of reading the segment, and returns true. A collection lies in a single leaf, so one
     * corrupt record would otherwise make a rehash read the whole collection.
     */
    private boolean skipSegmentAfter(PartitionId partition, @Nullable Key lastScanned) {
        TreeChanges.Segment segment =
                lastScanned == null ? null : segments.knownSegmentAfter(lastScanned);
        if (segment != null) {
            forest.skipSegment(partition, segment.end(), Objects.requireNonNull(segment.sum()));
        }
        return segment != null;
    }

    /**
     * Validates a request, which may come from a peer.
     *
     * @throws IllegalArgumentException if the partition or a leaf does not exist
     */
    public static void validate(Partitioner partitioner, Rehash rehash) {
        validate(partitioner, rehash.partition());
        if (!new TreeShape(partitioner).isValidAtSomeDepth(rehash.leaves())) {
            throw new IllegalArgumentException("there is no leaf " + rehash.leaves().last());
        }
    }

    /**
     * Validates a query, which may come from a peer.
     *
     * @throws IllegalArgumentException if the partition or the tree node does not exist
     */
    public static void validate(Partitioner partitioner, TreeQuery query) {
        validate(partitioner, query.partition());
        if (!new TreeShape(partitioner).isValidAtSomeDepth(query.level(), query.index())) {
            throw new IllegalArgumentException("there is no tree node for " + query);
        }
    }

    private static void validate(Partitioner partitioner, PartitionId partition) {
        if (partition.value() >= partitioner.partitions()) {
            throw new IllegalArgumentException("there is no partition " + partition);
        }
    }

    /** See {@link MerkleForest#rootDigest}. */
    public @Nullable VersionDigest rootDigest(PartitionId partition, int minReplicaCount) {
        return forest.rootDigest(partition, minReplicaCount);
    }

    public TreeShape shape(PartitionId partition) {
        return forest.shape(partition);
    }

    public void reshape(PartitionId partition, TreeShape shape) {
        forest.reshape(partition, shape);
    }

    public CollectionSegments segments() {
        return segments;
    }

    /**
     * Returns the changes since the last checkpoint, or all segments and no leaves for a full one.
     */
    TreeChanges takeChanges(boolean isFull) {
        TreeChanges changes = isFull ? segments.takeAll() : segments.takeChanges(forest.changes());
        forest.clearChanges();
        return changes;
    }

    /** Returns a copy of a partition's trees for a checkpoint. */
    public TreeSnapshot image(PartitionId partition) {
        return forest.snapshot(partition);
    }

    /**
     * Restores a partition's trees from a checkpoint.
     *
     * @return false if the partition or the number of leaves is invalid
     */
    public boolean restore(PartitionId partition, TreeSnapshot image) {
        if (!isValid(partition, image)) {
            return false;
        }
        forest.restore(partition, image);
        return true;
    }

    /** Applies saved changes, or returns false if a partition or a number of leaves is invalid. */
    public boolean restore(TreeChanges changes) {
        if (!changes.leaves().stream()
                .allMatch(part -> isValid(part.partition(), part.snapshot()))) {
            return false;
        }
        changes.leaves().forEach(forest::restore);
        segments.restore(changes);
        return true;
    }

    private boolean isValid(PartitionId partition, TreeSnapshot image) {
        return image.leafCount()
                        == new TreeShape(partitioner).withMinLeaves(image.leafCount()).leafCount()
                && partition.value() < partitioner.partitions();
    }
}
