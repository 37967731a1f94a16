package coterie.replication.strong.rollback;

/**
 * One run of a node's process (a <em>life</em>), and how far it has progressed.
 *
 * @param id random, so that no two lives share one
 * @param checkpoint a counter within the life, which also covers changes of the cluster metadata
 * @param position the sum of the shards' durable commit numbers
 * @param runOrder greater than that of every earlier life that the node knew of, or 0 if unknown
 */
public record ProcessRun(long id, long checkpoint, long position, long runOrder) {

    /** Of a node of which nothing is remembered. */
    public static final ProcessRun NONE = new ProcessRun(0, 0, 0, 0);

    /** The stored position of a node's current life. The next start finds the real one. */
    static final long RUNNING_POSITION = -1;

    /** The stored position of an own life that cannot be checked by its position. */
    static final long UNKNOWN_POSITION = Long.MAX_VALUE;

    /** The same life, as far as either has seen it. */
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
