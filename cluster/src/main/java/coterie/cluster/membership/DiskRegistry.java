package coterie.cluster.membership;

import coterie.ring.Epoch;
import java.util.function.Consumer;

/**
 * Receives the id of the disk on which a node stores strong keys. Used on the first shard's
 * mailbox.
 */
@FunctionalInterface
public interface DiskRegistry {

    /**
     * Reports this node's current disk id.
     *
     * @param id chosen at random when the disk was empty, or was detected to be an outdated copy
     */
    void onDiskId(long id);

    /**
     * Voids all promises made so far, because this node has lost some. It replaces an unfinished
     * earlier request.
     *
     * @param listener receives an epoch that began after this call
     */
    default void beginEpoch(Consumer<Epoch> listener) {
        throw new UnsupportedOperationException("this registry has no metadata log");
    }

    /** Called when a client requests a strong key and the cluster does not use strong keys yet. */
    default void requestStrongKeys() {}
}
