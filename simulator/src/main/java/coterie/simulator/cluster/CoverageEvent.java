package coterie.simulator.cluster;

/**
 * The rare failures that tests must confirm the simulation produces. They are the simulator's own
 * coverage marks, as {@link coterie.replication.Event} has those of nodes.
 */
public enum CoverageEvent {
    CLOCK_AN_HOUR_OFF,
    COMMIT_FAILED,
    /** The disk said that a commit failed, and had stored it. */
    FAILED_COMMIT_STORED,
    RECORD_CORRUPTED,
    HINT_CORRUPTED,
    /** A record rotted while the healed cluster brought its replicas together. */
    RECORD_CORRUPTED_DURING_REPAIR,
    /** The network was cut while the healed cluster brought its replicas together. */
    PARTITION_DURING_REPAIR,
    /** A node that kept hints crashed with them. */
    CRASHED_WITH_HINTS,
    DISK_LOST,
    /** A disk was lost, with hints on it. */
    HINTS_LOST_WITH_DISK,
    /** A disk became what it had been some time before. */
    DISK_ROLLED_BACK,
    /** A node asked for an exchange that cannot be. */
    INVALID_REPAIR_REQUEST,
    /** A node answered an exchange with what cannot be. */
    INVALID_REPAIR_REPLY,
    /** Several replicas lost records, each other ones, without a trace. */
    RECORDS_LOST_ON_SEVERAL_REPLICAS
}
