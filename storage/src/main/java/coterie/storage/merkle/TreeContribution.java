package coterie.storage.merkle;

import coterie.ring.Key;
import coterie.storage.version.Siblings;

/**
 * A stored record's contribution to a Merkle tree.
 *
 * @param replicaCount the largest N that any write of the key requested, at least 1, which selects
 *     the tree
 * @param digest the digest that is added to that tree
 */
public record TreeContribution(int replicaCount, VersionDigest digest) {

    /** The largest N that selects a tree. */
    public static final int MAX_REPLICA_COUNT = 9;

    public static TreeContribution of(Key key, Siblings siblings, int replicaCount) {
        return new TreeContribution(replicaCount, VersionDigest.of(key, siblings, replicaCount));
    }

    /**
     * Returns the contribution of a corrupt record. Its N is unknown, so it gets the largest one,
     * which makes the comparison with every other replica find the record.
     */
    public static TreeContribution ofCorrupt(Key key) {
        return of(key, Siblings.LOST, MAX_REPLICA_COUNT);
    }
}
