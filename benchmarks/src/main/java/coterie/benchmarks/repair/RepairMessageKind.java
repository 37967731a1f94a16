package coterie.benchmarks.repair;

/** The categories of anti-entropy messages. */
enum RepairMessageKind {
    /** Digests of the trees' nodes. */
    TREES,
    /** Which versions of which keys stand under leaves that differ. */
    VERSIONS,
    /** Whole objects, and their acknowledgement. */
    OBJECTS
}
