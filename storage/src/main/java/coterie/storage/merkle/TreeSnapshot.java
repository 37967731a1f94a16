package coterie.storage.merkle;

import java.util.BitSet;
import java.util.List;

/**
 * A snapshot of one partition's Merkle trees, as it is saved.
 *
 * @param leafCount the number of leaves per tree
 * @param untrustedLeaves the leaves that must be recomputed
 * @param digests the leaves that are not {@link VersionDigest#NONE}, sorted by replica count and
 *     then by leaf
 */
public record TreeSnapshot(int leafCount, BitSet untrustedLeaves, List<LeafDigest> digests) {

    /**
     * The digest of one leaf.
     *
     * @param replicaCount the records' replica count, which selects the tree
     * @param leaf the leaf's number
     * @param digest the sum of its records' digests
     */
    public record LeafDigest(int replicaCount, int leaf, VersionDigest digest) {}
}
