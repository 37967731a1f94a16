package coterie.client;

/** How many of a key's replicas must respond to a read or store a write. */
public enum Replicas {
    /** Any one replica. */
    ONE,
    /** A majority. */
    QUORUM,
    /** Every replica. */
    ALL
}
