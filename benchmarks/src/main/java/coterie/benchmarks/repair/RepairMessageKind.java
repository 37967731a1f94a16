package coterie.benchmarks.repair;

/** The categories of anti-entropy messages. */
enum RepairMessageKind {
    /** The digests of Merkle tree nodes. */
    TREES,
    /** The lists of keys and versions under the leaves that differ. */
    VERSIONS,
    /** Complete records, and their acknowledgements. */
    OBJECTS
}
