package coterie.simulator.cluster;

/** What happens to one node during a {@link SickNodeCheck}. */
enum Incident {
    SLOW_DISK,
    HUNG_DISK,
    /** Ends with a restart, because a stopped shard does not reopen. */
    FAILED_DISK,
    FULL_DISK,
    FREEZE,
    /** The process is frozen for half of every second. */
    STUTTER,
    CRASH,

    /** The node crashes, and starts again with empty disks. */
    NEW_DISK,

    /** The node crashes, and another takes its place. */
    REPLACEMENT,
    RESTART,

    /** Another node joins. */
    JOIN,
    LEAVE,
    /** Another node asks to join, and must wait until the disk is repaired. */
    JOIN_WITH_FAILED_DISK,
    /** No node is worse than the others, so none may be excluded. */
    ALL_DISKS_SLOW;

    /** Whether the node must also serve the clients that connect to it. */
    boolean keepsNodeServing() {
        return switch (this) {
            case SLOW_DISK,
                    HUNG_DISK,
                    FAILED_DISK,
                    FULL_DISK,
                    RESTART,
                    JOIN,
                    JOIN_WITH_FAILED_DISK,
                    ALL_DISKS_SLOW ->
                    true;
            case FREEZE, STUTTER, CRASH, NEW_DISK, REPLACEMENT, LEAVE -> false;
        };
    }
}
