package coterie.cluster.status;

/**
 * Whether a node can do its share of the work, as it tells its peers. A node that is not healthy is
 * asked last and is not waited for, but its replies still count.
 */
public enum Health {
    HEALTHY,

    /** It cannot coordinate every kind of request yet. */
    STARTING,

    /** It finishes the requests that it has accepted, and then shuts down. */
    STOPPING,

    /** Its disk takes much longer than those of its peers. */
    DISK_SLOW,

    /** A disk operation has not returned for a long time. */
    DISK_HUNG,

    /** Writes to its disk fail, or an I/O error has stopped a shard. */
    DISK_FAILED,
    /** A shard has no space for anything but deletes. */
    DISK_FULL,
    /** It cannot reach most members of its region. */
    CUT_OFF;

    public boolean isDiskFault() {
        return this == DISK_SLOW || this == DISK_HUNG || this == DISK_FAILED;
    }

    /** Whether writes to the node cannot be expected to complete at all. */
    public boolean isDiskUnusable() {
        return this == DISK_HUNG || this == DISK_FAILED;
    }
}
