package coterie.storage.merkle;

import coterie.ring.HashRange;
import coterie.ring.Key;
import org.jspecify.annotations.Nullable;

/**
 * A range of adjacent Merkle tree leaves that are being recomputed.
 *
 * @param firstLeaf the first leaf
 * @param lastLeaf the last leaf
 * @param hashRange the key hashes that the leaves cover
 * @param after the last key already included in the first leaf, or null if there is none
 */
public record RehashRange(int firstLeaf, int lastLeaf, HashRange hashRange, @Nullable Key after) {}
