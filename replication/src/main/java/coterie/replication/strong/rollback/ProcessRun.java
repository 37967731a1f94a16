package coterie.replication.strong.rollback;

/**
 * One run of a node's process (a <em>life</em>), and how far it has progressed.
 *
 * @param name random, so that no two lives share one
 * @param marks a counter within the life, which also covers changes of the cluster metadata
 * @param position the sum of the shards' durable commit numbers
 * @param order greater than that of every earlier life that the node knew of, or 0 if unknown
 */
public record ProcessRun(long name, long marks, long position, long order) {

    /** Of a node of which nothing is remembered. */
    public static final ProcessRun NONE = new ProcessRun(0, 0, 0, 0);

    /** The stored position of a node's current life. The next start finds the real one. */
    static final long OPEN = -1;

    /** The stored position of an own life that cannot be checked by its position. */
    static final long UNKNOWN = Long.MAX_VALUE;

    /** The same life, as far as either has seen it. */
    ProcessRun merged(ProcessRun other) {
        return new ProcessRun(
                name,
                Math.max(marks, other.marks),
                Math.max(position, other.position),
                Math.max(order, other.order));
    }

    ProcessRun at(long otherPosition) {
        return new ProcessRun(name, marks, otherPosition, order);
    }
}
