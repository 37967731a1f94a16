package coterie.replication.scan;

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

    /** How many replicas of each preference list must respond. */
    QuorumSpec quorum();

    /** The preference lists that a listing of the partition currently uses. */
    List<PreferenceList> preferenceLists(PartitionId partition);

    /**
     * Builds the request for a replica's next page of keys.
     *
     * @param withRuns whether the replica may combine consecutive deleted keys into one entry
     */
    PeerRequest<R> pageRequest(PeerRequest.ListKeys keys, boolean withRuns);

    /** Converts a reply, or returns null if the reply must not count towards the quorum. */
    @Nullable Page toPage(R reply);

    /**
     * Whether a replica that rejects a request for this reason may serve it after a short pause.
     */
    boolean isRetryable(PeerReply.Reason rejection);

    /**
     * The next keys of a replica, in byte order.
     *
     * @param entries among all replicas' entries for a key, the highest ballot decides whether it
     *     exists
     * @param resumeAfter the key after which the next page begins, or null at the end of the
     *     partition
     * @param isVerified false if the replica may have lost writes
     */
    @SuppressWarnings("ArrayRecordComponent") // pages are never compared
    record Page(List<Listed.Entry> entries, byte @Nullable [] resumeAfter, boolean isVerified) {}
}
