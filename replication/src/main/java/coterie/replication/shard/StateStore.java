package coterie.replication.shard;

/**
 * Durable storage for small node-wide state outside the shards, such as the metadata log. Used only
 * on the first shard's mailbox.
 */
@FunctionalInterface
public interface StateStore {

    /**
     * Puts the state in the place of the one saved before; a crash leaves the one or the other.
     * There is no further call before the task has run.
     *
     * @param state all of it
     * @param onDurable run on the mailbox once the state is durable, and never if it cannot be made
     *     so
     */
    void save(byte[] state, Runnable onDurable);
}
