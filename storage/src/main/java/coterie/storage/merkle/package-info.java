/**
 * The Merkle trees with which two replicas find their differences, at a cost that grows with the
 * number of differences instead of the number of records.
 *
 * <p>Reading order: {@link coterie.storage.merkle.VersionDigest}, {@link
 * coterie.storage.merkle.TreeShape}, {@link MerkleTree}, {@link PartitionTrees}, {@link
 * coterie.storage.merkle.MerkleForest}. The classes are pure values or single-threaded objects.
 * They are independent of disk formats, transactions, peers and time.
 *
 * <p>A {@code TreeShape} starts with 4,096 leaves, or with 256 if there are more than 256
 * partitions. Each leaf is split into four up to six times. A partition serves requests while its
 * trees are rebuilt, but cannot be compared.
 *
 * <p>{@code CollectionSegments} keeps at most 262,144 boundaries for each shard. When a boundary is
 * added or purged, the adjacent segments are read again in the background, and count as different
 * until then.
 */
@NullMarked
package coterie.storage.merkle;

import org.jspecify.annotations.NullMarked;
