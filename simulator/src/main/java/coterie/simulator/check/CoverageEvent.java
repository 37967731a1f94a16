package coterie.simulator.check;

/**
 * Rare failures that the simulator records, so that tests can confirm that it produces them. {@link
 * coterie.cluster.environment.Event} serves the same purpose for events inside nodes.
 */
public enum CoverageEvent {
    CLOCK_AN_HOUR_OFF,
    COMMIT_FAILED,
    /** A disk reported a commit as failed although it had stored it. */
    FAILED_COMMIT_STORED,
    RECORD_CORRUPTED,
    HINT_CORRUPTED,
    /** A record or hint was corrupted while the healed cluster was converging. */
    RECORD_CORRUPTED_DURING_REPAIR,
    /** The network was partitioned while the healed cluster was converging. */
    PARTITION_DURING_REPAIR,
    /** A node crashed while it stored hints. */
    CRASHED_WITH_HINTS,
    DISK_HUNG,
    DISK_LOST,
    /** A disk was lost, with hints on it. */
    HINTS_LOST_WITH_DISK,
    /** A disk was replaced by an older copy of itself. */
    DISK_ROLLED_BACK,
    /** A node sent an invalid anti-entropy request. */
    INVALID_REPAIR_REQUEST,
    /** A node sent an invalid anti-entropy reply. */
    INVALID_REPAIR_REPLY,
    /** Several replicas silently lost different records. */
    RECORDS_LOST_ON_SEVERAL_REPLICAS
}
