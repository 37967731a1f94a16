/**
 * The Merkle trees with which two replicas find their differences, at a cost that grows with the
 * number of differences instead of the number of records.
 *
 * <p>Reading order: {@link coterie.storage.merkle.VersionDigest}, {@link
 * coterie.storage.merkle.TreeShape}, {@link MerkleTree}, {@link PartitionTrees}, {@link
 * coterie.storage.merkle.MerkleForest}. The classes are pure values or single-threaded objects.
 * They are independent of disk formats, transactions, peers and time.
 */
@NullMarked
package coterie.storage.merkle;

import org.jspecify.annotations.NullMarked;
