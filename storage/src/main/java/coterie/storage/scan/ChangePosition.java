package coterie.storage.scan;

/**
 * A position in a shard's change index, which orders keys by their last change.
 *
 * @param runId the id of the shard's last run (from start-up to shutdown) that assigned a sequence
 *     number; it is needed because numbers can be reused after a crash or a restore
 * @param sequence the sequence number
 */
public record ChangePosition(long runId, long sequence) {
    /** The position before the first row. */
    public static final ChangePosition START = new ChangePosition(0, 0);
}
