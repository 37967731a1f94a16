package coterie.features.strong.replica;

/** The partitions that receive a new disk id, which discards their promises and votes. */
public enum DiskIdAssignment {
    NONE,
    WHERE_MISSING,
    ALL
}
