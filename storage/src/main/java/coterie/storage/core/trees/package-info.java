/** Keeps a shard's Merkle trees equal to its rows. Start with {@code ShardTrees}. */
@NullMarked
package coterie.storage.core.trees;

import org.jspecify.annotations.NullMarked;
