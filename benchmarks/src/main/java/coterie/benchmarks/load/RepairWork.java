package coterie.benchmarks.load;

/** The kinds of repair that a cluster may run while it serves clients. */
enum RepairWork {
    /** No repair runs. This is the baseline, which reports call "quiet". */
    QUIET("quiet"),
    /** All nodes begin a round of anti-entropy as soon as their last one is over. */
    ANTI_ENTROPY("anti-entropy"),
    /** A node restarts after missing many writes, and receives its hints. */
    HANDOFF("handoff"),
    /** A node restarts after a crash, and rebuilds any Merkle trees that it could not restore. */
    REBUILD("rebuild"),
    /** A node restarts with an empty directory, and receives all its data from other replicas. */
    REFILL("refill");

    private final String label;

    RepairWork(String label) {
        this.label = label;
    }

    /** Whether this repair is triggered by killing and restarting a node. */
    boolean needsRestart() {
        return this == HANDOFF || this == REBUILD || this == REFILL;
    }

    @Override
    public String toString() {
        return label;
    }
}
