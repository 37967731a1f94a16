package coterie.replication.membership;

/**
 * Receives the id of the disk on which a node stores strong keys. Used on the first shard's
 * mailbox.
 */
@FunctionalInterface
public interface DiskRegistry {

    /**
     * This node has this disk from now on.
     *
     * @param id drawn at random when the disk was empty, or found to be an older copy
     */
    void onDiskId(long id);

    /**
     * A client has asked for a strong key, and the cluster has none yet.
     *
     * @return false where some member may run a program without them
     */
    default boolean requestStrongKeys() {
        return true;
    }
}
