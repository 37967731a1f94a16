package coterie.storage.merkle;

import java.util.List;

/**
 * The digests of one Merkle tree node and its children, as of a commit.
 *
 * @param commit the number of the last commit included
 * @param trusted whether every leaf of the partition is known to match the stored records; if not,
 *     the digests are meaningless
 * @param digest the digest of all records under the node
 * @param children the children's digests from left to right; empty for a leaf
 * @param splits the tree's {@link TreeShape#splits}
 * @param needsSplit for a root, whether a {@link Rehash} of all leaves would split them
 * @param hasSegments for a root, whether the partition may have {@link CollectionSegments}
 */
public record TreeView(
        long commit,
        boolean trusted,
        VersionDigest digest,
        List<VersionDigest> children,
        int splits,
        boolean needsSplit,
        boolean hasSegments) {

    public TreeView withNeedsSplit() {
        return new TreeView(commit, trusted, digest, children, splits, true, hasSegments);
    }

    public TreeView withSegments() {
        return new TreeView(commit, trusted, digest, children, splits, needsSplit, true);
    }
}
