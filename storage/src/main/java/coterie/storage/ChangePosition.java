package coterie.storage;

/**
 * A position in a shard's change index. A crash or a restored directory can reuse numbers, so the
 * position also names the last run of the shard that had assigned one.
 */
public record ChangePosition(long runId, long sequence) {
    /** Before all rows. */
    public static final ChangePosition START = new ChangePosition(0, 0);
}
