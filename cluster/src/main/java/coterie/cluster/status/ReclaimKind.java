package coterie.cluster.status;

/** The kinds of background work that free space, each of which can fall behind. */
public enum ReclaimKind {
    /** Purging ordinary keys' tombstones, also those that a feed retained, and pruning contexts. */
    TOMBSTONES,
    /** Freeing ordinary keys' expired values. */
    EXPIRY,
    /** Folding the totals of counters. */
    FOLDS,
    /** Purging strong keys' tombstones, receipts and transaction records. */
    STRONG_TOMBSTONES,
    /** Deleting strong keys' expired values. */
    STRONG_EXPIRY
}
