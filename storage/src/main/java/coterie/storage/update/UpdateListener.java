package coterie.storage.update;

/**
 * A callback for the progress and outcome of one update. It runs on the shard's mailbox, never
 * inside {@code StorageEngine.update}.
 */
public interface UpdateListener {

    /**
     * Whether the caller is still waiting. An update whose request times out in the queue is
     * dropped. Unlike the callbacks, this method is called on the writer thread.
     */
    default boolean isCallerWaiting() {
        return true;
    }

    /**
     * Called when the new record has been computed but is not yet durable. Only a disk fault can
     * fail the update from here on. A coordinator sends the record to the other replicas now, while
     * the disk syncs. If the disk does fail, the shard takes a new incarnation, so that the dot is
     * never reissued. Called at most once, and only before {@link UpdateOutcome.Durable} or {@link
     * UpdateOutcome.Failed}.
     */
    default void onApplied(Change change) {}

    /**
     * Returns false if {@link #onApplied} may be skipped, which can avoid waking the mailbox's
     * thread.
     */
    default boolean needsOnApplied() {
        return true;
    }

    /** Receives the final outcome. Called exactly once, unless the process dies first. */
    void onCompleted(UpdateOutcome outcome);
}
