package coterie.replication.membership.metadata;

/**
 * Identifies a data directory. A copy has the same id, and a restored backup a new one.
 *
 * @param value random
 * @param mayTakeOver false if a release before 0.7.0 has created the directory. The metadata may
 *     not know that it was replaced, so it can only be its member's first registered one
 */
public record DirectoryId(long value, boolean mayTakeOver) {}
