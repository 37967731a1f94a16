package coterie.replication.rollback;

/**
 * One run of a node's process, from start to stop, and how far it has progressed.
 *
 * @param id see {@link #newId}
 * @param checkpoint a counter within the run, incremented periodically during writes and at each
 *     change of the cluster metadata
 * @param position the storage position: the sum of the shards' durable commit numbers
 * @param runOrder a sequence number that exceeds those of all earlier runs known to the node, or 0
 *     if unknown
 */
public record ProcessRun(long id, long checkpoint, long position, long runOrder) {

    /** The placeholder for a node with no recorded run. */
    public static final ProcessRun NONE = new ProcessRun(0, 0, 0, 0);

    /**
     * Stored as the position of the current run. The next start replaces it with the position
     * recovered from storage.
     */
    static final long RUNNING_POSITION = -1;

    /** Stored for a local run whose position is unknown. It passes every position check. */
    static final long UNKNOWN_POSITION = Long.MAX_VALUE;

    private static final long DIRECTORY_BITS = (1 << 24) - 1;

    /**
     * Creates a run id. Its high bits are random, and tell runs apart. Its low bits come from the
     * directory's id, so that a starting node can tell to which directory a reported run belongs.
     */
    public static long newId(long directoryId, long random) {
        return (random & ~DIRECTORY_BITS) | (directoryId & DIRECTORY_BITS);
    }

    /**
     * Whether this run used the directory with this id. It is false for the runs of releases before
     * 0.10.0, whose ids are entirely random.
     */
    boolean belongsTo(long directoryId) {
        return id == newId(directoryId, id);
    }

    /** Combines two observations of the same run, keeping the furthest progress. */
    ProcessRun merged(ProcessRun other) {
        return new ProcessRun(
                id,
                Math.max(checkpoint, other.checkpoint),
                Math.max(position, other.position),
                Math.max(runOrder, other.runOrder));
    }

    ProcessRun withPosition(long newPosition) {
        return new ProcessRun(id, checkpoint, newPosition, runOrder);
    }
}
