package coterie.replication.quorum;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.QuorumSpec;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sees each client request that a {@link Coordinator} has admitted, before it starts. This is how a
 * feature observes the core without the core knowing it. An observer cannot change a request.
 */
public interface RequestObserver {

    /**
     * Returns a listener that gets the read's outcome after the client has, or null. That outcome
     * also has the siblings that the client does not see.
     */
    @Nullable Consumer<ReadOutcome> onRead(
            GetRequest request, QuorumSpec quorum, BucketProperties bucket);

    /**
     * Sees a write before any replica has it.
     *
     * @param memberCount the length of the key's preference list
     */
    void onWrite(PutRequest request, QuorumSpec quorum, BucketProperties bucket, int memberCount);
}
