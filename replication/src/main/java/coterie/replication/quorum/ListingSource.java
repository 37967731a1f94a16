package coterie.replication.quorum;

import coterie.replication.api.QuorumSpec;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.RegisterReply.Listed;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A key space that can be listed. It defines which replicas hold the keys, and how to request a
 * page from them.
 *
 * @param <R> a replica's reply
 */
public interface ListingSource<R extends PeerReply> {

    /** How many replicas by each list must have their say. */
    QuorumSpec quorum();

    /** The preference lists by which a partition is listed now. */
    List<PreferenceList> preferenceLists(PartitionId partition);

    /** Asks a replica for its next keys. */
    PeerRequest<R> pageRequest(PeerRequest.ListKeys keys);

    /** What a replica's answer comes to, or null where it may not count. */
    @Nullable Page toPage(R reply);

    /** Whether one who rejects so may serve the same request in a moment. */
    boolean isRetryable(PeerReply.Reason rejection);

    /**
     * The next keys of a replica, in byte order.
     *
     * @param entries of which the one with the highest ballot says whether a key is present
     * @param resumeAfter where the next page begins, or null at the end of the partition
     */
    @SuppressWarnings("ArrayRecordComponent") // an answer, compared by nobody
    record Page(List<Listed.Entry> entries, byte @Nullable [] resumeAfter) {}
}
