package coterie.server.backup;

/** What is wrong with the copies of a key in backups. */
public enum BackupDefect {
    /** A copy is corrupt, but the others suffice. */
    CORRUPT_COPY,
    /** All copies are corrupt, so the key is left out. */
    NO_INTACT_COPY,
    /**
     * A strong key, or the transaction that holds it, has too few usable replicas. The newest value
     * that was found is visited, but may be outdated.
     */
    TOO_FEW_REPLICAS
}
