package coterie.features.scan;

import coterie.cluster.api.ReadOutcome;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.message.PeerReply;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A key space that can be listed. It defines which replicas hold the keys. */
public interface ListingSource {

    /** How many replicas of each preference list must respond. */
    QuorumSpec quorum();

    /** The preference lists that a listing of the partition currently uses. */
    List<PreferenceList> preferenceLists(PartitionId partition);

    boolean isStrong();

    /** Whether the listing fails, or returns a shorter page, instead of a partial one. */
    default boolean mustBeComplete() {
        return false;
    }

    /** Reads one key from a quorum. Only a source that {@link #mustBeComplete} is asked to. */
    default void read(Key key, long timeoutNanos, Consumer<ReadOutcome> listener) {
        throw new IllegalStateException("this listing does not read single keys");
    }

    /** Whether the listing returns the records of this partition on which all replicas agree. */
    default boolean listsRecords(PartitionId partition) {
        return false;
    }

    /** Returns what the client may see of such records, or none if it must read the keys. */
    default List<ReadOutcome.@Nullable Read> toValues(List<ReadOutcome.@Nullable Read> records) {
        return List.of();
    }

    /** Whether a replica counts only if it has lost no writes. */
    boolean requiresVerifiedReplicas();

    /**
     * Whether a replica that rejects a request for this reason may serve it after a short pause.
     */
    boolean isRetryable(PeerReply.Reason rejection);
}
