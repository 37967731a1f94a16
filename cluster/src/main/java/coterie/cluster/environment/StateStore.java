package coterie.cluster.environment;

/**
 * Durable storage for small node-wide state outside the shards, such as the metadata log. Used only
 * on the first shard's mailbox.
 */
@FunctionalInterface
public interface StateStore {

    /**
     * Atomically replaces the saved state. Must not be called again until {@code onDurable} has
     * run.
     *
     * @param state the complete state
     * @param onDurable runs on the mailbox once the state is durable, and never if saving fails
     */
    void save(byte[] state, Runnable onDurable);
}
